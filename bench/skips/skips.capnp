@0xd3b7a1c95e2f4086;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::skips");

struct Put {
  key @0 :UInt32;
  rank @1 :UInt32;
  throws @2 :Bool;
  value @3 :Data;
}
