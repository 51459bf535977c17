# The key-value service that bench/service_cluster.py starts.
@0xe3b1c6a97d40f852;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::kv_bench");

struct Entry {
  key @0 :Text;
  value @1 :Data;
}

struct Put {
  entries @0 :List(Entry);
  isCounted @1 :Bool;  # it raises the Count
  kind @2 :Kind;  # of each entry; a member without --timers ignores it
  seconds @3 :UInt32;  # the duration of a lease, or the Unix time of a deadline
}

enum Kind {
  record @0;
  lease @1;
  deadline @2;
}

struct Count {
  id @0 :UInt8;
  puts @1 :UInt64;
}

struct Get {
  key @0 :Text;  # empty: the reply's code is the Count
}

# For the cost of indexes.
struct Job {
  id @0 :UInt64;
  user @1 :Text;
  worker @2 :Text;
  command @3 :Text;
}

struct Jobs {
  jobs @0 :List(Job);
}
