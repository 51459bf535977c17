# The state of bench/churn/server.cc.
@0xc5a9e07d31b6f482;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::churn");

struct Job {
  id @0 :UInt32;
  isDone @1 :Bool;
  note @2 :Data;
}

struct Key {
  id @0 :UInt32;
}

# Works on the jobs from `first` on. bench/churn.py does the same to Valkey.
struct Step {
  kind @0 :Text;
  first @1 :UInt32;
  count @2 :UInt32;
  bytes @3 :Int32;
  doublings @4 :UInt32;  # a size is `bytes`, doubled up to so many times
  chosen @5 :UInt32;     # of 1,000 jobs
  salt @6 :UInt32;
}
