@0xb8d52fa6e3019c74;
# books1.capnp with an operation, two fields and an enumerant more. All types have other ids.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::books2");

struct Account {
  name @0 :Text;
  balance @1 :Int64;
  stamped @2 :Bool;
}

enum Tag {
  plain @0;
  doubled @1;
}

struct Amount {
  amount @0 :Int64;
  tags @1 :List(Tag);
  fee @2 :Int64;
}

struct Operation {
  union {
    deposit @0 :Amount;
    poison @1 :Void;
    statement @2 :UInt32;  # the reply has so many bytes
    bonus @3 :Amount;
  }
}
