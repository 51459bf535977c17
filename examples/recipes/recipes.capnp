@0x9a6f3e138d7f5fa6;

struct File {
  owner @0 :Text;
  name @1 :Text;
  size @2 :UInt64;
  blocks @3 :List(UInt64);
}

enum Action {
  create @0;
  remove @1;
  removeAll @2;  # all files of the owner
}

struct Edit {
  action @0 :Action;
  file @1 :File;
}

struct Totals {
  bytes @0 :UInt64;
}

struct Question {
  filesOf @0 :Text;
}

struct Page {
  files @0 :List(File);
}
