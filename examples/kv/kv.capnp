@0xc3f6b1a85d2e9047;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("kv");

struct Entry {
  key @0 :Text;
  value @1 :Text;
}

# A transaction.
struct Operation {
  union {
    put @0 :Entry;
    get @1 :Text;
    erase @2 :Text;
  }
}
