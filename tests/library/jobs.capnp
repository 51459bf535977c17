@0xc9e63ab7f4120d85;
# Three schemas of one program, for tests/library/program_guards_test.cc.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::jobs");

struct First {
  id @0 :UInt64;
  limit @1 :UInt32 = 10;
  state :union {
    queued :group { since @2 :UInt64; }
    done :group { exit @3 :UInt8; }
  }
}

# The new field lies where `since` has been.
struct WithRetries {
  id @0 :UInt64;
  limit @1 :UInt32 = 10;
  state :union {
    queued :group { since @2 :UInt64; }
    done :group {
      exit @3 :UInt8;
      retries @4 :UInt16;
    }
  }
}

struct WithOtherDefault {
  id @0 :UInt64;
  limit @1 :UInt32 = 20;
  state :union {
    queued :group { since @2 :UInt64; }
    done :group { exit @3 :UInt8; }
  }
}

struct Change(Job) {
  union {
    put @0 :Job;
    finish @1 :UInt64;
    usage @2 :List(UInt64);
  }
}
struct FirstChange { change @0 :Change(First); }
struct ChangeWithRetries { change @0 :Change(WithRetries); }
struct ChangeWithOtherDefault { change @0 :Change(WithOtherDefault); }
