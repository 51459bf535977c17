// Stores a number in the phone book, or prints one.   phonebook-client PROFILE NAME [NUMBER]
#include "varve/client.h"

#include <iostream>

#include "phonebook.capnp.h"
#include "varve/capnp.h"

int complain(const varve::Error& error) {
  std::cerr << error.text() << "\n";
  return 1;
}

int main(int argc, char** argv) {
  if (argc != 3 && argc != 4)
    return std::cerr << "usage: phonebook-client PROFILE NAME [NUMBER]\n", 2;
  const auto client = varve::Client::from_profile(argv[1]);
  if (!client) return complain(client.error());
  if (argc == 4) {
    const auto entry = varve::make_message<Entry>([&](Entry::Builder made) {
      made.setName(argv[2]);
      made.setNumber(argv[3]);
    });
    const auto done = (*client)->submit(entry.bytes());  // exactly once, also across a failover
    return done ? 0 : complain(done.error());
  }
  const auto lookup = varve::make_message<Lookup>([&](auto made) { made.setName(argv[2]); });
  const auto answer = (*client)->query(lookup.bytes());  // sees every write that was acknowledged
  if (!answer) return complain(answer.error());
  std::cout << (answer->reply.code == 1 ? answer->reply.data : "unknown") << "\n";
}
