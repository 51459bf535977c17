# The schema of shop.h.
@0xe5a1c37b90d2f468;
using Cxx = import "/capnp/c++.capnp";
using Varve = import "/varve/varve.capnp";
$Cxx.namespace("varve::shop");

struct Item {
  id @0 :UInt64;
  name @1 :Text;
  rank @2 :Int32;
  pin @3 :Text $Varve.secret;
}

struct Login {
  user @0 :Text;
  token @1 :Text $Varve.secret;
}

struct Step {
  union {
    put @0 :Item;
    erase @1 :UInt64;
    clear @2 :Void;
    rollback @3 :Void;
    fail @4 :Void;
    putEverywhere @5 :Item;
    login @6 :Login;
  }
}

struct Steps {
  all @0 :List(Step);
}
