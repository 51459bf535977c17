@0xf2b8d06a4c1e7395;
# A state of records with keys of each kind.

using Cxx = import "/capnp/c++.capnp";
using Varve = import "/varve/varve.capnp";
$Cxx.namespace("varve::warehouse");

struct Item {
  id @0 :UInt64;
  name @1 :Text;
  count @2 :Int64;
  labels @3 :List(Label);
  price @4 :Text $Varve.secret;
}

struct Label {
  text @0 :Text;
  colour @1 :Colour;
}

enum Colour {
  red @0;
  blue @1;
}

struct Shelf {
  name @0 :Text;
  height @1 :UInt32;
}

struct Place {
  shelf @0 :UInt32;
  item @1 :UInt64;
  amount @2 :Int64;
}

struct Listing {
  items @0 :List(Item);
  names @1 :List(Text);
}

struct Change {
  union {
    putItem @0 :Item;
    removeItem @1 :UInt64;
    count :group {
      item @2 :UInt64;
      change @3 :Int64;
    }
    renumber :group {
      item @4 :UInt64;
      id @5 :UInt64;
    }
    putShelf @6 :Shelf;
    removeShelf @7 :Text;
    putPlace @8 :Place;
    clearShelf @9 :UInt32;
  }
}
