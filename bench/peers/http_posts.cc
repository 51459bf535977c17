// Posts JSON over HTTP/1.1 with TLS, to Varve or to etcd's gateway: see bench/peers/README.md.
#include <deque>
#include <fstream>
#include <random>
#include <vector>

#include "bench/peers/tls_socket.h"

namespace varve::peers {
namespace {

struct Post {
  std::string request;
  std::string expected;  // a part of the response
};

struct Poster {
  TlsSocket socket;
  const Post* post = nullptr;
  std::string response{};
  Steady::time_point sent{};
};

std::vector<Post> read_posts(const char* file, const std::string& path) {
  const std::string head = "POST " + path +
                           " HTTP/1.1\r\nHost: localhost\r\n"
                           "Content-Type: application/json\r\nContent-Length: ";
  std::vector<Post> posts;
  std::ifstream lines(file);
  for (std::string body, part; std::getline(lines, body, '\t') && std::getline(lines, part);)
    posts.push_back({(head + std::to_string(body.size())).append("\r\n\r\n").append(body), part});
  need(!posts.empty(), "reading the requests");
  return posts;
}

bool is_whole(const std::string& response) {
  constexpr std::string_view kLength = "\r\nContent-Length: ";
  const std::size_t head = response.find("\r\n\r\n");
  if (head == std::string::npos) return false;
  if (const std::size_t at = response.find(kLength); at < head)
    return response.size() >= head + 4 + std::strtoul(&response[at + kLength.size()], nullptr, 10);
  return response.find("\r\n0\r\n", head) != std::string::npos && response.ends_with("\r\n\r\n");
}

}  // namespace
}  // namespace varve::peers

int main(int argc, char** argv) {
  using namespace varve::peers;
  if (argc < 7) give_up("peer_http CERTIFICATES PATH REQUESTS CONNECTIONS SECONDS PORT...");
  SSL_CTX* context = tls_context(argv[1], "client");
  const std::vector<Post> posts = read_posts(argv[3], argv[2]);
  std::mt19937_64 random;
  const auto send_next = [&](Poster& poster) {
    poster.post = &posts[random() % posts.size()];
    poster.response.clear();
    poster.sent = Steady::now();
    poster.socket.send(poster.post->request);
  };
  const Poller<Poster> poller;
  std::deque<Poster> posters;
  for (int i = 0; i < std::atoi(argv[4]); ++i) {
    const int port = std::atoi(argv[6 + i % (argc - 6)]);
    poller.add(posters.emplace_back(Poster{TlsSocket::connect_to(context, port)}));
    // Varve closes a connection whose first request takes 10 s, and all handshakes can take longer.
    send_next(posters.back());
  }
  std::puts("connected");
  std::fflush(stdout);

  ClusterLoad load;
  load.seconds = std::atof(argv[5]);
  const bool is_background = load.seconds == 0;
  const MeasuredTime time(load);
  varve::LatencyHistogram latencies;
  double cpu_before = 0;
  while (is_background || !time.over(Steady::now()))
    poller.for_each_readable([&](Poster& poster) {
      const std::string& response = poster.response;
      poster.socket.receive(poster.response);
      if (!is_whole(response)) return;
      if (is_background && response.starts_with("HTTP/1.1 5")) return send_next(poster);
      if (!response.starts_with("HTTP/1.1 200") ||
          response.find(poster.post->expected) == std::string::npos)
        give_up("a wrong response: " + response);
      if (const auto now = Steady::now(); time.holds(now)) {
        if (latencies.count() == 0) cpu_before = cpu_seconds();
        latencies.add(now - poster.sent);
      }
      send_next(poster);
    });
  print_figures(time, latencies, cpu_seconds() - cpu_before);
}
