// A replicated phone book.   phonebook-server CONFIGURATION
#include <iostream>

#include "phonebook.capnp.h"
#include "varve/record_state.h"
#include "varve/service.h"

struct Phonebook : varve::RecordState<Entry, Lookup> {
  varve::RecordMap<Entry, &Entry::Reader::getName> entries{*this, "entries"};

  // Every replica applies each transaction, in the order of the log.
  varve::Reply apply(varve::TxId, Entry::Reader entry) override {
    entries.put(entry);
    return {};
  }

  // Any replica answers, from a frozen view and on a thread of its own.
  varve::Reply query(const varve::StateView& view, Lookup::Reader lookup) const override {
    if (const auto entry = entries.in(view).find(lookup.getName())) return {1, entry->getNumber()};
    return {};
  }
};

int complain(const varve::Error& error) {
  std::cerr << error.text() << "\n";
  return 1;
}

int main(int argc, char** argv) {
  if (argc != 2) return std::cerr << "usage: phonebook-server CONFIGURATION\n", 2;
  Phonebook phonebook;
  const auto service = varve::Service::start(argv[1], phonebook);
  if (!service) return complain(service.error());
  const auto ended = (*service)->run_until_signal();
  return ended ? 0 : complain(ended.error());
}
