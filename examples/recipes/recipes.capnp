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

struct Event {
  number @0 :UInt64;  # 1, 2, 3, ...
  timeUs @1 :Int64;
  edit @2 :Edit;
  user @3 :Text;
}

struct Totals {
  lastEvent @0 :UInt64;
  bytes @1 :UInt64;
}

struct Question {
  union {
    filesOf @0 :Text;
    eventsAfter @1 :UInt64;
  }
}

struct Page {
  union {
    files @0 :List(File);
    events @1 :List(Event);
  }
}
