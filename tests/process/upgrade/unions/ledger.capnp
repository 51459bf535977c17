@0xd74b19c2e8a6f350;
# The ledger of examples/ledger, with a union in its records.

struct Account {
  name @0 :Text;
  balance @1 :Int64;
  state :union {
    booking :group { amount @2 :Int64; note @3 :Text; }
    settled :group { isOdd @4 :Bool; }
  }
}

struct Order {
  account @0 :Text;
  amount @1 :Int64;
}

struct Operation {
  union {
    deposit @0 :Order;
    balance @1 :Text;
    bonus @2 :Order;
  }
}
