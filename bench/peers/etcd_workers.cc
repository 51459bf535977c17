// The WorkerLoad on etcd, by gRPC. As in etcd's own client, a connection has one stream for all of
// its keep-alives, and one for all of its watches.
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <deque>
#include <functional>
#include <iostream>
#include <map>
#include <sstream>
#include <utility>

#include "bench/load/worker_load.h"
#include "bench/peers/tls_socket.h"

namespace varve::peers {
namespace {

// Protocol Buffers. The numbers of the fields are those of etcd's rpc.proto.
std::string varint(std::uint64_t value) {
  std::string bytes;
  for (; value >= 0x80; value >>= 7) bytes.push_back(static_cast<char>(value | 0x80));
  return bytes + static_cast<char>(value);
}
std::string field(std::uint64_t number, std::uint64_t value) {
  return varint(number << 3) + varint(value);
}
std::string field(std::uint64_t number, const std::string& bytes) {
  return varint(number << 3 | 2) + varint(bytes.size()) + bytes;
}
std::size_t count_of_field(std::string_view message, std::uint64_t number) {
  std::size_t at = 0;
  std::size_t count = 0;
  const auto next = [&] {
    std::uint64_t value = 0;
    for (unsigned shift = 0; at < message.size() && shift < 64; shift += 7) {
      value |= static_cast<std::uint64_t>(message[at] & 0x7f) << shift;
      if ((message[at++] & 0x80) == 0) break;
    }
    return value;
  };
  while (at < message.size()) {
    const std::uint64_t tag = next();
    if (tag >> 3 == number) ++count;
    if (const std::uint64_t size = next(); (tag & 7) == 2) at += size;
  }
  return count;
}

class GrpcChannel {
 public:
  using OnMessage = std::function<void(std::string_view)>;
  enum class Kind { kUnary, kStreaming };

  explicit GrpcChannel(TlsSocket connected) : socket(connected) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_closed);
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    constexpr std::int32_t kWindow = 16 << 20;  // so that a large answer never waits for the client
    const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindow};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &window, 1);
    nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kWindow);
    flush();
  }

  // All messages of a streaming method share one stream, and the first `on_message`.
  void send(std::string_view path, Kind kind, const std::string& message, OnMessage on_message) {
    std::int32_t& id = newest_[path];
    if (id == 0 || kind == Kind::kUnary) {
      id = open(path);
      streams_[id] = {kind, std::move(on_message)};
    }
    const std::uint32_t size = htonl(static_cast<std::uint32_t>(message.size()));
    streams_[id].out.append(1, '\0').append(reinterpret_cast<const char*>(&size), 4) += message;
    nghttp2_session_resume_data(session_, id);
    if (arrived_.empty()) flush();  // otherwise receive() runs, and flushes at its end
  }

  void receive() {
    socket.receive(arrived_);
    need(nghttp2_session_mem_recv(session_, bytes_of(arrived_), arrived_.size()) >= 0, "HTTP/2");
    arrived_.clear();
    flush();
  }

  const TlsSocket socket;

 private:
  struct Stream {
    Kind kind{};
    OnMessage on_message;
    std::string out{};
    std::string in{};
    bool is_answered = false;
  };

  static std::uint8_t* bytes_of(std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  }

  std::int32_t open(std::string_view path) {
    const auto pair = [](std::string_view name, std::string_view value) {
      return nghttp2_nv{bytes_of(name), bytes_of(value), name.size(), value.size(), 0};
    };
    const std::array head{pair(":method", "POST"),
                          pair(":scheme", "https"),
                          pair(":path", path),
                          pair(":authority", "localhost"),
                          pair("content-type", "application/grpc"),
                          pair("te", "trailers")};
    const nghttp2_data_provider body{{}, on_room};
    const auto id =
        nghttp2_submit_request(session_, nullptr, head.data(), head.size(), &body, nullptr);
    need(id > 0, "opening a stream");
    return id;
  }

  void flush() {
    std::string out;
    const std::uint8_t* bytes = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &bytes)) > 0;)
      out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    if (!out.empty()) socket.send(out);
  }

  static ssize_t on_room(nghttp2_session*, std::int32_t id, std::uint8_t* to, std::size_t room,
                         std::uint32_t* flags, nghttp2_data_source*, void* self) {
    Stream& stream = static_cast<GrpcChannel*>(self)->streams_[id];
    if (stream.out.empty()) return NGHTTP2_ERR_DEFERRED;
    const std::size_t size = stream.out.copy(reinterpret_cast<char*>(to), room);
    stream.out.erase(0, size);
    if (stream.out.empty() && stream.kind == Kind::kUnary) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }

  // A message follows one byte of flags and four of its length.
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* bytes,
                     std::size_t size, void* self) {
    Stream& stream = static_cast<GrpcChannel*>(self)->streams_[id];
    stream.in.append(reinterpret_cast<const char*>(bytes), size);
    while (stream.in.size() >= 5) {
      std::uint32_t length = 0;
      stream.in.copy(reinterpret_cast<char*>(&length), 4, 1);
      length = ntohl(length);
      if (stream.in.size() < 5 + length) break;
      stream.is_answered = true;
      stream.on_message(std::string_view(stream.in).substr(5, length));
      stream.in.erase(0, 5 + length);
    }
    return 0;
  }

  static int on_closed(nghttp2_session*, std::int32_t id, std::uint32_t, void* self) {
    auto& streams = static_cast<GrpcChannel*>(self)->streams_;
    need(streams[id].kind == Kind::kUnary && streams[id].is_answered, "a call to etcd");
    streams.erase(id);
    return 0;
  }

  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, Stream> streams_;
  std::map<std::string_view, std::int32_t> newest_;  // the stream of each path
  std::string arrived_;
};

class EtcdWorkers final : public WorkerLoad {
 public:
  EtcdWorkers(SSL_CTX* context, int port) : context_(context), port_(port) {}

  [[noreturn]] void receive_for_ever() {
    for (;;)
      poller_.for_each_readable([this](GrpcChannel& channel) {
        const std::scoped_lock lock(channels_mutex_);
        channel.receive();
      });
  }

  // The commands of `bench/run --only changes`.
  bool obey_reader(const std::string& verb, std::istream& words) {
    unsigned count = 0;
    if (!(verb == "puts" || verb == "ranges" || verb == "catch-up") || !(words >> count))
      return false;
    connect(1);
    const auto began = std::chrono::steady_clock::now();
    if (unsigned together = 1; verb == "puts" && words >> together) put_keys(count, together);
    if (verb == "ranges") read_ranges(count);
    if (verb == "catch-up") catch_up(count);
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - began;
    print({"ops_per_s", count / time.count()}, {"seconds", time.count()});
    return true;
  }

 private:
  using enum GrpcChannel::Kind;

  static std::string key_text(std::uint64_t key) {
    std::array<char, 17> text{};
    std::snprintf(text.data(), text.size(), "%016llx", static_cast<unsigned long long>(key));
    return text.data();
  }
  static std::string key_field(std::uint64_t key) { return field(1, key_text(key)); }
  static std::string to_last_key() { return field(2, "g"); }

  // Each transaction raises the revision by one.
  void put_keys(unsigned count, unsigned together) {
    first_put_ = revision_ + 1;
    for (unsigned key = 0; key < count; wait_for_answers()) {
      const unsigned transactions = std::min((count - key) / together, 200U);
      expect(transactions);
      for (unsigned i = 0; i < transactions; ++i, ++revision_) {
        std::string puts;
        for (const unsigned end = key + together; key < end; ++key)
          puts += field(2, field(2, key_field(key) + field(2, std::string(256, 'v'))));
        send(0, "/etcdserverpb.KV/Txn", kUnary, puts, [this](std::string_view) { on_done(); });
      }
    }
  }

  // Pages of one revision, as large as those of Kubernetes.
  void read_ranges(unsigned count) {
    constexpr unsigned kPage = 10'000;
    for (unsigned key = 0; key < count; key += kPage) {
      expect(1);
      send(0, "/etcdserverpb.KV/Range", kUnary,
           key_field(key) + to_last_key() + field(3, kPage) + field(4, revision_),
           [this](std::string_view got) {
             need(count_of_field(got, 2) == kPage, "a whole page");
             on_done();
           });
      wait_for_answers();
    }
  }

  void catch_up(unsigned count) {
    constexpr std::uint64_t kEvents = 11;
    expect(count);
    send(0, "/etcdserverpb.Watch/Watch", kStreaming,
         field(1, key_field(0) + to_last_key() + field(3, first_put_)),
         [this](std::string_view got) {
           for (std::size_t left = count_of_field(got, kEvents); left > 0; --left) on_done();
         });
    wait_for_answers();
  }

  void send(unsigned client, std::string_view path, GrpcChannel::Kind kind,
            const std::string& message, GrpcChannel::OnMessage on_message) {
    const std::scoped_lock lock(channels_mutex_);
    channels_[client].send(path, kind, message, std::move(on_message));
  }

  void print(Figure first, Figure second) override {
    std::printf("{\"%s\":%.1f,\"%s\":%.1f}\n", first.name, first.value, second.name, second.value);
  }

  void connect(unsigned count) override {
    while (channels_.size() < count) {
      const TlsSocket socket = TlsSocket::connect_to(context_, port_);
      const std::scoped_lock lock(channels_mutex_);
      poller_.add(channels_.emplace_back(socket));
    }
  }

  // etcd has only leases of whole seconds. A deadline is a lease that ends in the second before it.
  void set_timers(unsigned first, unsigned count, std::uint32_t seconds,
                  bool are_deadlines) override {
    constexpr unsigned kChannels = 8;
    constexpr unsigned kBatch = 1000;
    connect(kChannels);
    for (unsigned i = 0; i < count;) {
      const unsigned end = std::min(i + kBatch, count);
      for (expect(end - i); i < end; ++i) {
        const std::time_t left = seconds - (are_deadlines ? std::time(nullptr) + 1 : 0);
        need(left > 0, "granting the leases before their deadline");
        send(i % kChannels, "/etcdserverpb.Lease/LeaseGrant", kUnary,
             field(1, static_cast<std::uint64_t>(left)) + field(2, first + i + 1),
             [this](std::string_view) { on_done(); });
      }
      wait_for_answers();
    }
  }

  void renew(unsigned client, std::uint64_t lease) override {
    constexpr std::uint64_t kTimeToLive = 3;
    send(client, "/etcdserverpb.Lease/LeaseKeepAlive", kStreaming, field(1, lease + 1),
         [this, client](std::string_view got) {
           on_renewed(client, count_of_field(got, kTimeToLive) > 0);
         });
  }

  void watch(unsigned client, std::uint64_t key) override {
    send(client, "/etcdserverpb.Watch/Watch", kStreaming, field(1, key_field(key)),
         [this](std::string_view got) { on_watched(got); });
  }

  void put(std::uint64_t key, const std::string& value) override {
    send(0, "/etcdserverpb.KV/Put", kUnary, key_field(key) + field(2, value),
         [this](std::string_view) { on_done(); });
  }

  SSL_CTX* const context_;
  const int port_;
  const Poller<GrpcChannel> poller_;
  std::recursive_mutex channels_mutex_;  // an answer may send the next request
  std::deque<GrpcChannel> channels_;
  std::uint64_t revision_ = 1;
  std::uint64_t first_put_ = 0;  // the revision at which the last `puts` began
};

}  // namespace
}  // namespace varve::peers

int main(int argc, char** argv) {
  using namespace varve::peers;
  if (argc != 3) give_up("peer_etcd_workers CERTIFICATES PORT");
  SSL_CTX* context = tls_context(argv[1], "client");
  const std::array<unsigned char, 3> http2{2, 'h', '2'};
  SSL_CTX_set_alpn_protos(context, http2.data(), http2.size());
  EtcdWorkers workers(context, std::atoi(argv[2]));
  std::thread([&workers] { workers.receive_for_ever(); }).detach();
  std::cout << "ready" << std::endl;
  for (std::string command; std::getline(std::cin, command);) {
    std::istringstream words(command);
    std::string verb;
    words >> verb;
    std::cout << (workers.obey_reader(verb, words) || workers.obey(verb, words) ? "done"
                                                                                : "no such command")
              << std::endl;
  }
  std::_Exit(0);  // the other thread still uses `workers`
}
