@0x974d5ec5cff52cb0;
using import "/varve/rules.capnp".rules;
$import "/capnp/c++.capnp".namespace("varve::width");

enum Phase { waiting @0; running @1; done @2; }

struct Task {
  id @0 :UInt64;
  phase @1 :Phase;
  cores @2 :Float32;
  node @3 :Text;
  ports @4 :List(UInt16);
}

struct Job $rules(["key id"]) {
  id @0 :UInt64;
  attempts @1 :UInt32;
  name @2 :Text;
  owner @3 :Text;
  # A large job has one of these.
  text @4 :Text;
  blob @5 :Data;
  tasks @6 :List(Task);
  samples @7 :List(Float64);
}

struct Edit {
  union {
    put @0 :Job;
    retry @1 :UInt64;  # adds one to the attempts of this job
  }
}

struct Ask {
  id @0 :UInt64;
}
