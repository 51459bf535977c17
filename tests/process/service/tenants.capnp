@0xc4f1a97be2d05813;

struct Note {
  key @0 :Text;  # begins with the name of its tenant
  text @1 :Text;
}

struct Edit {
  union {
    put @0 :Note;
    poison @1 :Text;  # apply() throws this text
    timer @2 :Text;   # the function of the timer throws for this key
    spoilImages @3 :Bool;
    bug @4 :Text;     # the same as `poison`, but Varve can undo the transaction
    clear @5 :Void;
  }
}

struct Question {
  careless @0 :Bool;  # the query throws, and quotes all notes
}
