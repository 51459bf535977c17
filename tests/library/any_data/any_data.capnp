# A record with each type of Cap'n Proto that can be stored.
@0xc9e2a4f6b1d83057;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("varve::any_data");

enum Colour { red @0; green @1; }
struct Nothing {}
struct Part { colour @0 :Colour; name @1 :Text; }
struct Link { next @0 :Link; }
struct Box(T) { content @0 :T; }

struct Record {
  id @0 :Int64;
  name @1 :Text;
  share @2 :Float64;
  weight @3 :Float32;
  none @4 :Void;
  flag @5 :Bool = true;
  numbers :group {
    i8 @6 :Int8;
    i16 @7 :Int16 = -7;
    i32 @8 :Int32;
    u8 @9 :UInt8;
    u16 @10 :UInt16;
    u32 @11 :UInt32;
    u64 @12 :UInt64;
  }
  data @13 :Data;
  queue @14 :Text = "batch";
  voids @15 :List(Void);
  bits @16 :List(Bool);
  floats @17 :List(Float32);
  texts @18 :List(Text);
  nothings @19 :List(Nothing);
  parts @20 :List(Part);
  table @21 :List(List(Part));
  chain @22 :Link;
  children @23 :List(Record);
  boxed @24 :Box(Text);
  anything @25 :AnyPointer;
  state :union {
    host @26 :Text;
    idle @27 :Void;
    running :group { since @28 :UInt64; part @29 :Part; }
  }
}

struct Operation {
  enum Verb { put @0; erase @1; grow @2; move @3; clear @4; value @5; lease @6; cancel @7; expire @8; }
  verb @0 :Verb;
  map @1 :UInt8;
  record @2 :Record;
  # What `grow` adds to the record in apply().
  levels @3 :UInt32;
  bytes @4 :UInt32;
  elements @5 :UInt32;
  # These come before the verb. A loop takes one step at each record, and raises its share.
  steps @6 :List(Operation);
  enum Loop { none @0; ids @1; byShare @2; byShareBackwards @3; chunks @4; firstThree @5; page @6; }
  loop @7 :Loop;
  # Each step may have an ending too.
  enum Ending { none @0; rollback @1; bug @2; }
  ending @8 :Ending;
}

# Declared defaults of each kind. Two of them hold their own field again.
struct Preset {
  queue @0 :Text = "batch";
  part @1 :Part = (colour = green, name = "p");
  codes @2 :List(Int32) = [1, 2];
  next @3 :Preset = (queue = "next");
  others @4 :List(Preset) = [()];
  priority @5 :UInt32 = 5;
  place :union { host @6 :Text = "here"; rack @7 :UInt32; }
}
