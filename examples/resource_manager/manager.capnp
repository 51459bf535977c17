@0xc8f1d2a47b3e9065;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("manager");

enum State { queued @0; running @1; finished @2; }

struct Worker {
  name @0 :Text;
  cores @1 :UInt32;  # in the state these two are what is free
  memoryMib @2 :UInt32;
  leaseMs @3 :UInt32 = 10000;
}

struct Job {
  id @0 :UInt64;
  user @1 :Text;
  command @2 :List(Text);
  cores @3 :UInt32 = 1;
  memoryMib @4 :UInt32;
  state @5 :State;
  worker @6 :Text;
  attempt @7 :UInt32;  # counts its placements
  exitStatus @8 :Int32;
  submittedUs @9 :Int64;
}

struct Counters { lastJob @0 :UInt64; }

struct Operation {
  union {
    register @0 :Worker;
    submit @1 :Job;  # its user, command, cores and memory; the reply has its id
    finish @2 :Job;  # its id, worker, attempt and exit status
    submitGang @3 :List(Job);  # all of these start at once, or none; the reply has their ids
  }
}

struct Question {
  union {
    job @0 :UInt64;
    list :group { user @1 :Text; state @2 :State; after @3 :UInt64; limit @4 :UInt8 = 100; }
  }
}

struct Heartbeat {}
struct Page { jobs @0 :List(Job); more @1 :Bool; }
