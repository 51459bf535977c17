@0xd41c7a5be0938f26;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::file_tree");

# The fields of an inode of HDFS, without blocks.
struct Inode {
  parent @0 :UInt64;
  name @1 :Text;
  id @2 :UInt64;
  isDirectory @3 :Bool;
  owner @4 :UInt16;
  group @5 :UInt16;
  mode @6 :UInt16;
  replication @7 :UInt8;
  modified @8 :UInt64;
  accessed @9 :UInt64;
  blockSize @10 :UInt32;
  writer @11 :Text;  # of an open file
}

struct Edit {
  path @0 :Text;
  client @1 :Text;
  union {
    mkdir @2 :Void;
    create @3 :Void;
    close @4 :Void;
  }
}
