@0xe3a94c17b5d2f860;

struct Task {
  id @0 :UInt64;
  worker @1 :Text;  # empty: it waits
}

struct Change {
  union {
    add @0 :UInt64;
    cancel @1 :UInt64;
    place @2 :Task;
  }
}
