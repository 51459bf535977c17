@0xb1f3a6d7c2e94501;
# Bodies of control frames, and the configuration of a journal.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::schema");

struct SegmentStart @0xd6a1f0b3e7c84a11 {
  schema @0 :Data;               # a compiled CodeGeneratorRequest; empty: transactions are opaque
  transactionType @1 :UInt64;    # type id of the struct at each transaction's root; without a schema, the writer's build
  schemaName @2 :Text;
  configuration @3 :Configuration;  # the newest one in the log before this frame
}

struct EpochStart @0xe4f2c9a8b1d37022 {
  writerLow @0 :UInt64;          # the writer id, a random number drawn for this attempt
  writerHigh @1 :UInt64;
  name @2 :Text;
  host @3 :Text;
}

struct Skip @0xb5d09c4e81f72a66 {
  txid @0 :UInt64;               # of the transaction that no replica applies; below this record's own
  reason @1 :Text;               # what the state machine threw, for people
  isAutomatic @2 :Bool;          # the leader has undone it, and has acknowledged nothing; an expiry keeps its timer
}

struct CheckpointMark @0xc40a7be91f62d385 {
  maker @0 :Text;                # the replica that makes an image of its state as of this record; every replica tells its digest
  clearsResidue @1 :Bool;        # from here on no record has residue in a union
}

struct ProgramVersion @0xe9b2745d03c6f1a8 {  # level 4
  version @0 :UInt32;            # of the user's program: its rules hold for the transactions after this record
  before @1 :UInt32;             # the version until here; 0: the log has no transaction yet
}

struct FeatureVersion @0xd3a8c5f17e294b60 {  # level 7
  version @0 :UInt32;            # Varve's rules of this level hold for the transactions after this record
}

struct Configuration @0xf7b8d2e3a4c51933 {
  txid @0 :UInt64;               # of the record; 0: made at format
  members @1 :List(Member);
  minCopies @2 :UInt32;          # reserved; each value but 0 is refused
  pauseSeconds @3 :UInt32;       # for so long no replica stands by itself, counted from when it hears of this; 0: they do
  pausedAt @4 :UInt64;           # a txid that was committed when the pause was ordered: tells one pause from another
  level @5 :UInt32;              # of the log: no kind, flag or section of a higher one is written; 0 is level 1
  leaseMs @6 :UInt32;            # level 2: a node takes a writer for dead after this silence; 0: never set, 2 seconds
  ballotLow @7 :UInt64;          # level 3: the ballot at the arbiter, which decides between two voters; 0: none
  ballotHigh @8 :UInt64;
  onlyLow @9 :UInt64;            # level 3: the only disk that may win this ballot; 0: both may
  onlyHigh @10 :UInt64;
  aloneSince @11 :UInt64;        # level 3: the record with which the sole voter went on alone; 0: it did not
  aloneSinceUs @12 :UInt64;      # the wall clock of that record's writer, for people
}

# Timers of one set that are due. Needs level 5.
struct Expiry @0xd1c7a35be08f6249 {
  set @0 :Text;
  timers @1 :List(Due);

  struct Due @0xa96e04d7f3b25c81 {
    key @0 :Text;
    setBy @1 :UInt64;            # it has no effect unless this txid has set the timer
  }
}

# The leader's state after certain inputs. Needs level 6, whose rules begin at the first such record.
struct Checksums @0xc6e93b1d47a5f082 {
  inputs @0 :UInt64;             # a state with another digest of its transactions compares nothing
  build @1 :UInt64;              # of the writer
  replyCodes @2 :UInt64;
  replies @3 :UInt64;            # of their data
  parts @4 :List(Part);
  isCurrent @5 :Bool;            # the writer has applied each frame before this record
  overrides @6 :Bool;            # no earlier record of this kind counts

  struct Part @0x9b47d2e6a1c83f50 {
    name @0 :Text;
    form @1 :UInt64;             # only values of one form can be compared
    value @2 :UInt64;
  }
}

# A record of the section SET_timers in an image.
struct Timer @0xe4820fb6c95d713a {
  key @0 :Text;
  setBy @1 :UInt64;              # a txid
  union {
    leaseMs @2 :UInt64;
    deadlineUs @3 :UInt64;       # since 1970
  }
}

struct Member @0x8c3d5e7f9a1b2c44 {
  diskLow @0 :UInt64;            # identity of the member's disk
  diskHigh @1 :UInt64;
  address @2 :Text;              # host:port; empty: the local directory
  role @3 :Role;

  enum Role @0x9e8d7c6b5a493755 {
    voter @0;
    learner @1;
    witness @2;  # reserved, and refused
  }
}
