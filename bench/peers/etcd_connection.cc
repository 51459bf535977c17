#include "bench/peers/etcd_connection.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace varve::peers {
namespace {

int connect_to(const ClusterLoad& load) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(load.host.c_str(), load.port.c_str(), &hints, &found) != 0)
    give_up("no such host: " + load.host);
  const int made = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (made < 0 || connect(made, found->ai_addr, found->ai_addrlen) != 0)
    give_up("connecting to " + load.host + ":" + load.port + ": " + std::strerror(errno));
  freeaddrinfo(found);
  const int on = 1;
  setsockopt(made, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return made;
}

void append_varint(std::string& to, std::size_t value) {
  for (; value >= 0x80; value >>= 7) to.push_back(static_cast<char>(value | 0x80));
  to.push_back(static_cast<char>(value));
}

void append_field(std::string& to, char tag, const std::string& bytes) {
  to.push_back(tag);
  append_varint(to, bytes.size());
  to += bytes;
}

// A gRPC message (flag, length) with an etcdserverpb.PutRequest { bytes key = 1; bytes value = 2;
// }. Without a value it is also a RangeRequest for that key, which is linearizable by default.
void fill_message(std::string& message, const std::string& key, const std::string& value) {
  message.assign(5, '\0');
  append_field(message, 0x0a, key);
  if (!value.empty()) append_field(message, 0x12, value);
  const std::size_t size = message.size() - 5;
  for (int i = 0; i < 4; ++i)
    message[1 + static_cast<std::size_t>(i)] = static_cast<char>(size >> (24 - 8 * i));
}

nghttp2_nv header(const std::string& name, const std::string& value) {
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

void require(long status, const char* what) {
  if (status < 0) give_up(std::string(what) + ": " + nghttp2_strerror(static_cast<int>(status)));
}

[[noreturn]] void give_up_tls(const char* what) {
  const char* why = ERR_reason_error_string(ERR_get_error());
  give_up(std::string(what) + ": " + (why != nullptr ? why : "the connection has ended"));
}

}  // namespace

EtcdConnection::EtcdConnection(const ClusterLoad& load, unsigned number, Answered answered)
    : load_(load),
      socket_(connect_to(load)),
      authority_(load.host + ":" + load.port),
      next_key_(number),
      random_(number),
      answered_(std::move(answered)) {
  if (!load.tls.empty()) start_tls();
  nghttp2_session_callbacks* callbacks = nullptr;
  require(nghttp2_session_callbacks_new(&callbacks), "nghttp2");
  nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_closed);
  require(nghttp2_session_client_new(&session_, callbacks, this), "nghttp2");
  nghttp2_session_callbacks_del(callbacks);
  require(nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0), "nghttp2");
  flush();  // etcd ends a connection whose preface is late
}

EtcdConnection::~EtcdConnection() {
  nghttp2_session_del(session_);
  SSL_free(tls_);
  close(socket_);
}

// After the handshake OpenSSL reads from memory, which receive() fills. So a read never blocks.
void EtcdConnection::start_tls() {
  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  const auto file = [this](const char* name) { return load_.tls + "/" + name; };
  if (SSL_CTX_use_certificate_chain_file(context, file("client.pem").c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(context, file("client.key").c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_load_verify_locations(context, file("authority.pem").c_str(), nullptr) != 1)
    give_up_tls("reading the certificates");
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  tls_ = SSL_new(context);
  SSL_CTX_free(context);
  const unsigned char http2[] = {2, 'h', '2'};
  SSL_set_alpn_protos(tls_, http2, sizeof http2);
  SSL_set1_host(tls_, load_.host.c_str());
  SSL_set_fd(tls_, socket_);
  if (SSL_connect(tls_) != 1) give_up_tls("the handshake with etcd");
  SSL_set0_rbio(tls_, BIO_new(BIO_s_mem()));
}

void EtcdConnection::keep_one_under_way() {
  submit(puts_.emplace_back());
}

void EtcdConnection::submit(Put& put) {
  static const std::string names[] = {":method",    ":scheme",      ":path",
                                      ":authority", "content-type", "te"};
  static const std::string values[] = {
      "POST", "http", "/etcdserverpb.KV/Put", "", "application/grpc", "trailers"};
  static const std::string range = "/etcdserverpb.KV/Range";
  static const std::string https = "https";
  const bool reads = load_.calls == ClusterLoad::Calls::kRead;
  const std::string& scheme = tls_ != nullptr ? https : values[1];
  const std::string& path = reads ? range : values[2];
  const nghttp2_nv headers[] = {header(names[0], values[0]), header(names[1], scheme),
                                header(names[2], path),      header(names[3], authority_),
                                header(names[4], values[4]), header(names[5], values[5])};
  std::uint64_t number = random_() % load_.keys;
  if (load_.calls == ClusterLoad::Calls::kFill) {
    number = std::exchange(next_key_, next_key_ + load_.connections);
    if (number >= load_.keys) {
      ++idle_;
      return;
    }
  }
  char key[17];
  std::snprintf(key, sizeof key, "%016llx", static_cast<unsigned long long>(number));
  put.value.clear();
  while (put.value.size() < load_.value_bytes) put.value += key;  // a value repeats its key
  put.value.resize(load_.value_bytes);
  fill_message(put.message, key, reads ? "" : put.value);
  put.answer.clear();
  put.sent_bytes = 0;
  put.status.clear();
  put.sent = Steady::now();
  nghttp2_data_provider body{};
  body.source.ptr = &put;
  body.read_callback = read_message;
  require(nghttp2_submit_request(session_, nullptr, headers, std::size(headers), &body, &put),
          "a put");
}

ssize_t EtcdConnection::read_message(nghttp2_session*, std::int32_t, std::uint8_t* to,
                                     std::size_t room, std::uint32_t* flags,
                                     nghttp2_data_source* source, void*) {
  Put& put = *static_cast<Put*>(source->ptr);
  const std::size_t size = std::min(room, put.message.size() - put.sent_bytes);
  std::memcpy(to, put.message.data() + put.sent_bytes, size);
  put.sent_bytes += size;
  if (put.sent_bytes == put.message.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
  return static_cast<ssize_t>(size);
}

int EtcdConnection::on_header(nghttp2_session* session, const nghttp2_frame* frame,
                              const std::uint8_t* name, std::size_t name_size,
                              const std::uint8_t* value, std::size_t value_size, std::uint8_t,
                              void*) {
  static constexpr std::string_view kStatus = "grpc-status";
  if (std::string_view(reinterpret_cast<const char*>(name), name_size) != kStatus) return 0;
  if (auto* put =
          static_cast<Put*>(nghttp2_session_get_stream_user_data(session, frame->hd.stream_id)))
    put->status.assign(reinterpret_cast<const char*>(value), value_size);
  return 0;
}

int EtcdConnection::on_data(nghttp2_session* session, std::uint8_t, std::int32_t stream,
                            const std::uint8_t* bytes, std::size_t size, void*) {
  if (auto* put = static_cast<Put*>(nghttp2_session_get_stream_user_data(session, stream)))
    put->answer.append(reinterpret_cast<const char*>(bytes), size);
  return 0;
}

int EtcdConnection::on_closed(nghttp2_session* session, std::int32_t stream, std::uint32_t error,
                              void* connection) {
  Put& put = *static_cast<Put*>(nghttp2_session_get_stream_user_data(session, stream));
  auto& self = *static_cast<EtcdConnection*>(connection);
  if (error != 0 || put.status != "0")
    give_up("etcd refused a put: HTTP/2 error " + std::to_string(error) + ", gRPC status " +
            put.status);
  if (self.load_.calls == ClusterLoad::Calls::kRead &&
      put.answer.find(put.value) == std::string::npos)
    give_up("etcd has answered a read without the key's value");
  self.answered_(put.sent);
  self.submit(put);
  return 0;
}

void EtcdConnection::receive() {
  std::uint8_t bytes[65536];
  const ssize_t got = recv(socket_, bytes, sizeof bytes, MSG_DONTWAIT);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (got <= 0) give_up("etcd closed the connection");
  const auto take = [&](ssize_t size) {
    require(nghttp2_session_mem_recv(session_, bytes, static_cast<std::size_t>(size)),
            "reading from etcd");
  };
  if (tls_ == nullptr) return take(got);
  BIO_write(SSL_get_rbio(tls_), bytes, static_cast<int>(got));
  int size = 0;
  while ((size = SSL_read(tls_, bytes, sizeof bytes)) > 0) take(size);
  if (SSL_get_error(tls_, size) != SSL_ERROR_WANT_READ) give_up_tls("reading from etcd");
}

void EtcdConnection::flush() {
  out_.clear();
  const std::uint8_t* bytes = nullptr;
  for (ssize_t size; (size = nghttp2_session_mem_send(session_, &bytes)) != 0;) {
    require(size, "nghttp2");
    out_.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }
  if (tls_ != nullptr) {
    if (!out_.empty() && SSL_write(tls_, out_.data(), static_cast<int>(out_.size())) <= 0)
      give_up_tls("sending to etcd");
    return;
  }
  for (std::size_t done = 0; done < out_.size();) {
    const ssize_t sent = send(socket_, out_.data() + done, out_.size() - done, MSG_NOSIGNAL);
    if (sent < 0) give_up(std::string("sending to etcd: ") + std::strerror(errno));
    done += static_cast<std::size_t>(sent);
  }
}

}  // namespace varve::peers
