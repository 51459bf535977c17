@0xd7a41c9e5b3f8260;

# A record, and also the transaction that stores it.
struct Entry {
  name @0 :Text;
  number @1 :Text;
}

struct Lookup {
  name @0 :Text;
}
