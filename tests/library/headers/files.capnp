@0xc7a2e95d41f6b038;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("odd");

struct File {
  folder @0 :UInt64;
  name @1 :Text;
  size @2 :UInt64;
}
