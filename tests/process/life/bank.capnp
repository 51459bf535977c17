@0xd4a8c1e7b39f5062;

struct Account {
  name @0 :Text;
  balance @1 :Int64;
}

struct Deposit {
  account @0 :Text;
  amount @1 :Int64;
}

struct Operation {
  union {
    deposit @0 :Deposit;
    poison @1 :Text;  # apply() throws this text
  }
}

struct Query {
  account @0 :Text;
}
