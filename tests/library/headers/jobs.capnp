@0xb3f1c7d25e9a4086;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("odd");

struct Job {
  id @0 :UInt64;
  state :union {
    queued :group { since @1 :UInt64; }
    done :group { exit @2 :UInt8; }
  }
}

# The new field lies in the bytes of `since`.
struct NewerJob {
  id @0 :UInt64;
  state :union {
    queued :group { since @1 :UInt64; }
    done :group {
      exit @2 :UInt8;
      retries @3 :UInt16;
    }
  }
}

struct Change {
  union {
    put @0 :Job;
    erase @1 :UInt64;
  }
}
