// One connection to an etcd member. Each put is a separate gRPC call over HTTP/2.
#pragma once

#include <nghttp2/nghttp2.h>
#include <openssl/ssl.h>

#include <deque>
#include <functional>
#include <memory>
#include <random>
#include <string>

#include "bench/peers/cluster_load.h"

namespace varve::peers {

// Threads: one.
// Errors:  each one ends the process, with a line on standard error.
class EtcdConnection {
 public:
  using Answered = std::function<void(Steady::time_point sent)>;

  // Connects. `answered` is called for each put that etcd has confirmed.
  EtcdConnection(const ClusterLoad& load, unsigned number, Answered answered);
  ~EtcdConnection();
  EtcdConnection(const EtcdConnection&) = delete;
  EtcdConnection& operator=(const EtcdConnection&) = delete;

  int descriptor() const { return socket_; }
  // Starts a put of a random key. Each answer starts the next put. flush() sends them.
  void keep_one_under_way();
  // True when a load that fills has no more keys for this connection, and all are answered.
  bool done() const { return idle_ == puts_.size(); }
  // Processes the bytes that have arrived.
  void receive();
  // Sends the waiting bytes.
  void flush();

 private:
  struct Put {
    std::string message;
    std::size_t sent_bytes = 0;
    std::string value;  // a read must find it
    std::string answer;
    std::string status;
    Steady::time_point sent;
  };

  void start_tls();
  void submit(Put& put);
  static ssize_t read_message(nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source* source, void*);
  static int on_header(nghttp2_session* session, const nghttp2_frame* frame,
                       const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                       std::size_t value_size, std::uint8_t, void*);
  static int on_data(nghttp2_session* session, std::uint8_t, std::int32_t stream,
                     const std::uint8_t* bytes, std::size_t size, void*);
  static int on_closed(nghttp2_session* session, std::int32_t stream, std::uint32_t error,
                       void* connection);

  const ClusterLoad& load_;
  int socket_ = -1;
  SSL* tls_ = nullptr;
  nghttp2_session* session_ = nullptr;
  std::string authority_;
  std::uint64_t next_key_;  // of a load that fills
  std::size_t idle_ = 0;
  std::mt19937_64 random_;
  std::deque<Put> puts_;
  std::string out_;
  Answered answered_;
};

}  // namespace varve::peers
