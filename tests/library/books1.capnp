@0xa7c41e95d2f08b63;
# The first schema of tests/library/books.h.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::books1");

struct Account {
  name @0 :Text;
  balance @1 :Int64;
}

enum Tag {
  plain @0;
}

struct Amount {
  amount @0 :Int64;
  tags @1 :List(Tag);
}

struct Operation {
  union {
    deposit @0 :Amount;
    poison @1 :Void;
    statement @2 :UInt32;  # the reply has so many bytes
  }
}
