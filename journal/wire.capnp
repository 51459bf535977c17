@0xd84c1b6e2f9a7305;
# What journal nodes and their clients say to each other beside frames: one message in each control payload (stream_head.h), one segment,
# without a segment table.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::wire_schema");

struct Id @0xb5b7e1c09d3f4a61 {
  low @0 :UInt64;
  high @1 :UInt64;
}

struct Position @0x9f2d6c81e7a4b352 {
  txid @0 :UInt64;
  epoch @1 :UInt64;
  digest @2 :Id;
}

struct Refusal @0xc3e8a5d1746b2f94 {
  code @0 :UInt16;              # varve::ErrorCode
  text @1 :Text;
  promised @2 :UInt64;          # the node's highest promise; 0 where that says nothing
}

# Where one copy of a journal stands.
struct CopyState @0xe1a94c7b35d2f806 {
  namespaceId @0 :Id;
  lineage @1 :UInt64;
  disk @2 :Id;                  # identity of this copy
  boot @3 :Id;                  # drawn at each start of the node
  promised @4 :UInt64;
  promisedTo @5 :Id;
  start @6 :Position;
  startConfiguration @7 :Data;
  committed @8 :Position;
  branches @9 :List(Position);  # committed, then the last frame of each epoch above it; the last one is the end
  tailCertain @10 :Bool;
  configurationTxid @11 :UInt64;  # of the newest record at or below the end
  configuration @12 :Data;
  removed @13 :Bool;            # the committed configuration does not name this copy any more
  nodeName @14 :Text;
  holed @15 :Bool;              # frames of its newest segment are damaged: its end counts, what it knows of the members does not
  writerAlive @16 :Text;        # the writer that this node heard lately, "NAME on HOST"; empty: it takes none for alive
  holdRestUs @17 :UInt64;       # in the answer to a promise: for so long an older writer may still hold
  level @18 :UInt32;            # the highest level of a log that this node reads
  incoming @19 :UInt64;         # the last txid that a pull has written beside the log; it only shows progress
  imageBytes @20 :UInt64;       # of the image that the copy takes in now; 0: it takes none
  imageBytesCome @21 :UInt64;   # of these
  imageSteps @22 :UInt64;       # pieces of that image that were written or read back
  isAfterOldestPeer @23 :Bool;  # the node is newer than 0.8.0; false: only NodeFacts tell its release
}

# One replica of a state machine, as it speaks of itself.
struct Replica @0x9082e991caacc623 {
  id @0 :Id;                    # drawn at each start
  name @1 :Text;
  address @2 :Text;             # for its clients; may be empty
  role @3 :UInt8;               # wire::ReplicaRole
  epoch @4 :UInt64;             # of its reign, or of the last one that it gave up
  applied @5 :UInt64;
  priority @6 :UInt32;
  version @7 :Text;
  sinceWallUs @8 :UInt64;       # it has had this role
  problem @9 :Text;             # why it follows no more, or does not lead; empty: nothing is the matter
  successor @10 :Id;            # it gives up its reign for this replica; zero: it does not
  released @11 :Bool;           # it has done so, and will never hold again in that epoch
  checked @12 :UInt64;          # the newest checkpoint mark of which it knows its state's digest
  checkedState @13 :Id;         # that digest
  madeAnew @14 :Bool;           # its state differed from that of others, and was then made anew from the log
  level @15 :UInt32;            # the highest level of a log that it reads
  beingChecked @16 :UInt64;     # the mark at which it is busy with the digest or the image; 0: at none
  roundTripUs @17 :UInt32;      # in which a majority of the voters mostly answers its large messages; 0: not told; the highest number: never
  roundTripMaxUs @18 :UInt32;   # the same, at worst
  toldUs @19 :UInt64;           # when it said this, by a monotonic clock of its own
  votersReached @20 :UInt64;    # the voters that answer its large messages now: a bit for each, in the order of the configuration
  arbiter @21 :ArbiterView;     # absent: it has no arbiter
  checkedSections @22 :List(UInt64);  # beside checkedState: a digest for each section with records, ascending
  program @23 :Program;         # this and the next three may be absent in a stored heartbeat object
  background @24 :List(BackgroundWork);
  readiness @25 :Readiness;
  health @26 :Health;
  isEngine @27 :Bool;           # it leads for one term, and is never a standby
}

# What a replica tells of its own disks, its memory, and the writes that its journal does not take.
struct Health @0xb62d94f1e07a35c8 {
  disks @0 :List(Disk);
  memoryBytes @1 :UInt64;       # that count against the limit
  memoryLimitBytes @2 :UInt64;  # the limit that its process is nearest to; 0: unknown
  writeProblem @3 :Text;        # why the journal takes no write; empty: nothing has shown that
  clientProblem @4 :Text;       # why a client is not served at this replica

  struct Disk @0xf3817ac54be9d026 {
    use @0 :UInt8;              # wire::ReplicaDisk::Use; a reader skips one that it does not know
    path @1 :Text;
    freeBytes @2 :UInt64;
    totalBytes @3 :UInt64;
    neededBytes @4 :UInt64;     # for the next segment, or for the next image
  }
}

# What a replica has tried of its way to the journal, and what it knows of its clients' way to it.
struct Readiness @0xe7b4a2c95d16f083 {
  asWriter @0 :UInt8;           # wire::Readiness::AsWriter; a value that a reader does not know is "pending"
  voters @1 :List(Voter);       # that have taken its last try
  listens @2 :Bool;             # for submissions, at its address
  certificateEndS @3 :UInt64;   # since 1970; 0: it has no certificate
  arbiterTriedUs @4 :UInt64;    # when the last look at its arbiter began that was answered
  clients @5 :UInt32;           # open connections at its address
  unused @6 :UInt8;
  waitCause @7 :Text;           # where it has kept callers waiting in the last minute
  leaseDelay @8 :Text;          # of the leader: how late leases have ended in that time, and why
  reached @9 :List(Id);         # the replicas that answer it at their addresses for clients
  unreached @10 :List(Id);      # those that do not
  hasOrder @11 :Bool;           # it is carrying out an order of an operator

  struct Voter @0x9c35d8e07a41b6f2 {
    disk @0 :Id;
    triedUs @1 :UInt64;         # when that try began, by the clock of toldUs
  }
}

# One kind of work that no commit waits for, as one replica does it.
struct BackgroundWork @0xd83b5e1c92a7f640 {
  kind @0 :UInt8;               # BackgroundWork::Kind; a reader skips one that it does not know
  state @1 :UInt8;              # BackgroundWork::State; the same
  problem @2 :Text;             # why it is failing
  agePlusOneS @3 :UInt32;       # of its last result; 0: not known
  imageIsLost @4 :Bool;
}

# The user's program in one replica.
struct Program @0xc51e83a7f04b92d6 {
  oldest @0 :UInt32;            # the versions that it runs
  newest @1 :UInt32;
  version @2 :UInt32;           # of the log, as far as it has applied that
  schema @3 :UInt64;            # digest of the shape of its transactions; 0: it has no schema
  schemaInForce @4 :UInt64;     # the same of the log
  canClearResidue @5 :Bool;     # its records have unions, and it obeys CheckpointMark.clearsResidue
  warnings @6 :List(Text);    # of the program: a slow apply(), or a transaction that was skipped
  build @7 :UInt64;             # 0: not told
  failedAt @8 :UInt64;          # its state has stopped at this transaction; 0: it has not
  needsImage @9 :Bool;          # at or above failedAt
  needsVote @10 :Bool;          # its checksums differ from those of its leader
}

# What one replica has found at its arbiter.
struct ArbiterView @0xa94f6b20d7c3e158 {
  state @0 :UInt8;              # wire::ArbiterState
  address @1 :Text;
  ballot @2 :Id;                # that it has looked for; zero: the configuration names none
  winner @3 :Id;                # the disk that has won that ballot
  problem @4 :Text;             # for people; empty: there is none
}

# What a node tells the replicas that are connected to it.
struct RollCall @0xc6746153971de55b {
  copy @0 :CopyState;
  replicas @1 :List(Replica);
  gone @2 :List(Replica);       # those that were connected within the last day, each with the time when it left
  tryNumber @3 :UInt64;         # a change asks the replica for a new try as a writer
  verdict @4 :Text;             # why the node cannot store; empty: it can; absent in a roll call for a replica
  lacksImage @5 :Bool;          # no good image reaches the start of its purged log, or a segment after the image is lost
  shareProblem @6 :Text;        # why the journal could not rely on this node if another one stopped
}

# The first message on each connection.
struct Open @0xa6d03f8e51c7b294 {
  journal @0 :Text;             # empty: the node itself
  namespaceId @1 :Id;           # zero: the client does not know it yet
  lineage @2 :UInt64;
  union {
    control @3 :Void;
    append :group {
      epoch @4 :UInt64;
      writer @5 :Id;
      writerName @6 :Text;
      writerHost @7 :Text;
      configuration @13 :Data;   # the newest that the writer knows; may be empty
      refusedDisk @18 :Id;       # the writer counts no node with this disk here; zero: it refuses none
      refusal @19 :Text;         # why, and what to do
    }
    read :group {
      after @8 :List(Position);  # frames that the reader holds, ascending; the answer names the one it goes on from.
                                 # Epoch 0 and a zero digest stand for any frame that ends at that txid
      durableTo @9 :Position;    # txid 0: committed frames, and more as they come; else up to this frame, committed or not
    }
    readImage @10 :UInt64;       # its txid
    writeImage :group {
      position @11 :Position;    # the frame whose state it is
      bytes @12 :UInt64;         # of the file
      link @17 :UInt32;          # not 0: only for the node that finds this link on its disk (R120)
    }
    replica @14 :Replica;        # takes part in elections
    signs :group {               # of a writer's life, and nothing else
      epoch @15 :UInt64;
      writer @16 :Id;
    }
  }
  onlyEnds @20 :Bool;            # of readImage: the first and the last MiB are enough
}

# An image on a node.
struct Image @0xb3f07a1d94ce6825 {
  position @0 :Position;        # the frame whose state it is
  bytes @1 :UInt64;             # of the file
  state @2 :Id;                 # digest of its records; zero: not known
  rawBytes @3 :UInt64;          # of its records before compression; 0: not known
  onlyEnds @4 :Bool;            # in the answer to readImage: only the first and the last MiB follow
}

struct Opened @0x8e5b2a70c9d416f3 {
  union {
    refused @0 :Refusal;
    state @1 :CopyState;        # control (with a journal), append, replica, signs
    after @2 :Position;         # read
    node @3 :NodeFacts;         # control without a journal
    image @4 :Image;            # readImage, writeImage
  }
}

struct NodeFacts @0xf0c6d92a4e8b1735 {
  name @0 :Text;
  version @1 :Text;
  boot @2 :Id;
  journals @3 :List(Text);
  level @4 :UInt32;             # the highest level of a log that this node reads
}

struct Segment @0xd2b80e6f17c5a943 {
  first @0 :UInt64;
  last @1 :UInt64;
  bytes @2 :UInt64;
  finalized @3 :Bool;
}

# Those of a copy, oldest first; and what the next writer must know to go on in the newest one.
struct Segments @0xe1c5a90d7b3f2846 {
  all @0 :List(Segment);
  growing @1 :Bool;             # the newest one is in progress, and the next two fields are of it
  space @2 :UInt64;             # bytes that are left for frames
  schema @3 :Id;                # digest of the schema that it names
}

struct Change @0x94e7f3b60a1d8c52 {
  union {
    add :group {
      disk @0 :Id;
      address @1 :Text;
    }
    remove @2 :Id;
    pause @4 :UInt32;           # elections, for so many seconds; 0: they go on
    level @5 :UInt32;           # of the log, from now on; 0: the writer only repeats the configuration
    leaseMs @6 :UInt32;         # from now on
  }
  force @3 :Bool;
}

struct Request @0xc7a15e8d3b92f604 {
  union {
    state @0 :Void;
    promise :group {
      epoch @1 :UInt64;
      writer @2 :Id;
      force @3 :Bool;           # also while another writer's lease lives
    }
    format :group {
      namespaceId @4 :Id;
      lineage @5 :UInt64;
      disk @6 :Id;
      start @7 :Position;
      startConfiguration @8 :Data;
    }
    purge :group {
      epoch @9 :UInt64;
      writer @10 :Id;
      upto @11 :UInt64;         # 0: a full copy lends its reserve to an image
    }
    segments @12 :Void;
    status @13 :Void;           # of the node, as JSON for people and tools, with the journal that was opened; with all if none was
    change @14 :Change;         # handed on to the connected writer
    outcome :group {            # of a transaction whose submission ended as unknown; answered by a text: "committed", "never", "unknown"
      txid @15 :UInt64;
      epoch @16 :UInt64;
      frame @17 :Id;
    }
    images @18 :UInt64;         # those of the copy; with the txid of the newest that the asker has
    replicas @19 :Void;         # answered by a RollCall
    transfer @20 :Text;         # to the replica of this name; handed on to the active one
    checkpoint @22 :Void;       # this and the next are handed on too, and answered by a text for people
    finalize @23 :Bool;         # the upgrade of the program; true: also over replicas and nodes that are away
    backups @27 :Text;          # entries of the registry of backups, to be merged; answered by a text with all entries
  }
  padding @21 :Data;            # only makes the message large
  ofClient @24 :Bool;           # beside `replicas`: the asker only looks for the leader, and needs no new tries
  ofNode @25 :Bool;             # beside `replicas`: another node asks for the verdict on all journals
  roomBytes @26 :UInt64;        # beside `images`: the node first makes room for an image of this size (R97)
}

struct Answer @0x86d4b9f2e07c3a15 {
  union {
    refused @0 :Refusal;
    ok @1 :Void;
    state @2 :CopyState;
    segments @3 :Segments;
    text @4 :Text;
    images @5 :List(Image);     # newest first
    rollCall @6 :RollCall;
  }
  padding @7 :Data;             # as large as that of the request
}

# From the writer to a node, on the append connection.
struct Order @0xb19c6e05f8d2a374 {
  union {
    pull :group {               # fetch frames from another member, up to and including `to`
      source @0 :Text;          # its address
      to @1 :Position;
    }
    restart :group {            # begin anew behind this start: what is below is purged everywhere
      start @2 :Position;
      configuration @3 :Data;
    }
    settle @4 :UInt64;          # nothing that this copy acknowledged is above this txid, or it is not committed and never will be
  }
}
