@0xe6a93f1c58b2d740;

struct Account {
  name @0 :Text;
  balance @1 :Int64;
}

struct Order {
  account @0 :Text;
  amount @1 :Int64;
}

struct Operation {
  union {
    deposit @0 :Order;
    divide @1 :Order;
    balance @2 :Text;
  }
}
