# The schema of crew.h.
@0xb7d3f09a2c6e4158;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::crew");

struct Item {
  key @0 :Text;
  rank @1 :Int64;
}

# A transaction, a question or a call.
struct Request {
  verb @0 :Text;
  item @1 :Item;
}
