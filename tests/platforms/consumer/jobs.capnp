@0xdd3e5b0c9a7f4e21;
# Transactions of the consumer: a schema of a user's own.

using Cxx = import "/capnp/c++.capnp";
using Varve = import "/varve/varve.capnp";
$Cxx.namespace("jobs");

struct Change @0xe1b64a0f52c8d973 {
  job @0 :UInt64;
  command @1 :Text;
  password @2 :Text $Varve.secret;
}
