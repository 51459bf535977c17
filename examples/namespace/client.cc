// Makes a directory, or lists one.   namespace-client PROFILE mkdir|ls PATH
#include "varve/client.h"

#include <iostream>
#include <span>
#include <string>

#include "files.capnp.h"
#include "varve/capnp.h"

namespace {

int complain(const std::string& text) {
  return std::cerr << text << "\n", 1;
}

int make_directory(varve::Client& client, const char* path) {
  const auto edit = varve::make_message<Edit>([&](Edit::Builder made) { made.setMkdir(path); });
  const auto done = client.submit(edit);  // exactly once, also across a failover
  if (!done) return complain(done.error().text());
  return done->reply.code == 0 ? 0 : complain(done->reply.data);
}

int list_directory(varve::Client& client, const char* path) {
  const auto list = varve::make_message<ListDirectory>([&](auto made) { made.setPath(path); });
  const auto answer = client.query(list);  // sees every acknowledged write
  if (!answer) return complain(answer.error().text());
  if (answer->reply.code != 0) return complain(answer->reply.data);
  varve::MessageView listing(std::as_bytes(std::span(answer->reply.data)));
  for (const Inode::Reader inode : listing.root<Listing>().getEntries())
    std::cout << varve::string_of(inode.getName())
              << (inode.getIsDirectory() ? "/" : " " + std::to_string(inode.getSize())) << "\n";
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string command = argc == 4 ? argv[2] : "";
  if (command != "mkdir" && command != "ls")
    return std::cerr << "usage: namespace-client PROFILE mkdir|ls PATH\n", 2;
  const auto client = varve::Client::from_profile(argv[1]);
  if (!client) return complain(client.error().text());
  return command == "ls" ? list_directory(**client, argv[3]) : make_directory(**client, argv[3]);
}
