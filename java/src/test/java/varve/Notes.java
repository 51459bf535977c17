package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The list of all transactions. A test puts its own code into any method, with on(). */
class Notes implements StateMachine {
  interface Action {
    void run() throws Throwable;
  }

  /** A query gets all notes in one line. */
  final class Frozen implements View {
    final List<String> all = new ArrayList<>(notes);

    @Override
    public Reply query(ByteBuffer question) {
      pass("query " + textOf(question));
      return Reply.of(all.size(), String.join(",", all));
    }
  }

  final List<String> notes = new ArrayList<>();
  int loaded;
  private final Map<String, Action> actions = new ConcurrentHashMap<>();

  /** A place is a method's name. After apply, validate, query and load their text follows. */
  Notes on(String place, Action action) {
    actions.put(place, action);
    return this;
  }

  Notes throwing(String place, Throwable thrown) {
    return on(
        place,
        () -> {
          throw thrown;
        });
  }

  void mend() {
    actions.clear();
  }

  @SuppressWarnings("unchecked")
  <T extends Throwable> void pass(String place) throws T {
    try {
      actions.getOrDefault(place, () -> {}).run();
    } catch (Throwable thrown) {
      throw (T) thrown;
    }
  }

  static String textOf(ByteBuffer bytes) {
    return UTF_8.decode(bytes).toString();
  }

  @Override
  public Reply apply(long txid, ByteBuffer transaction) {
    String note = textOf(transaction);
    pass("apply " + note);
    notes.add(note);
    return Reply.of(notes.size(), note);
  }

  @Override
  public Iterable<byte[]> save() {
    pass("save");
    List<String> copy = new ArrayList<>(notes);
    return () -> {
      Iterator<String> each = copy.iterator();
      return new Iterator<byte[]>() {
        @Override
        public boolean hasNext() {
          return each.hasNext();
        }

        @Override
        public byte[] next() {
          pass("record");
          return each.next().getBytes(UTF_8);
        }
      };
    };
  }

  @Override
  public void reset() {
    pass("reset");
    notes.clear();
    loaded = 0;
  }

  @Override
  public void load(ByteBuffer record) {
    String note = textOf(record);
    pass("load " + note);
    notes.add(note);
    loaded++;
  }

  @Override
  public void finishLoad() {
    pass("finishLoad");
  }

  @Override
  public void validate(ByteBuffer transaction) {
    pass("validate " + textOf(transaction));
  }

  @Override
  public View view() {
    pass("view");
    return new Frozen();
  }
}
