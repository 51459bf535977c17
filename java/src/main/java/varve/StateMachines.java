package varve;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** Helps to write and to test a state machine. It needs no journal and no native library. */
public final class StateMachines {
  private StateMachines() {}

  /** Returns the records of all parts, one part after the other, for {@link StateMachine#save}. */
  public static Iterable<byte[]> join(List<? extends Iterable<byte[]>> parts) {
    List<Iterable<byte[]>> all = new ArrayList<>(parts);
    return () -> {
      List<Iterator<byte[]>> begun = new ArrayList<>();
      all.forEach(part -> begun.add(Saving.iteratorOf(part)));
      Iterator<Iterator<byte[]>> later = begun.iterator();
      return new Iterator<byte[]>() {
        private Iterator<byte[]> part = Collections.emptyIterator();

        @Override
        public boolean hasNext() {
          while (!part.hasNext() && later.hasNext()) {
            part = later.next();
          }
          return part.hasNext();
        }

        @Override
        public byte[] next() {
          hasNext();
          return part.next();
        }
      };
    };
  }

  /**
   * Runs code that throws checked exceptions, such as a JSON parser, in a method that declares
   * none. The exception passes as it is.
   */
  public static <T> T unchecked(Callable<T> code) {
    try {
      return code.call();
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    }
  }

  /**
   * Applies the transactions, and plays what replicas do. Before each one a second machine loads
   * the records of the first one, and then applies it too. The check fails when
   *
   * <ul>
   *   <li>the loaded machine saves other records, has another checksum, or replies in another way;
   *   <li>a machine that replays all transactions differs from the first one;
   *   <li>the result of {@code save()} or of {@code view()} changes with later transactions;
   *   <li>{@code reset()} leaves something behind;
   *   <li>no transaction has changed the state, so that the check has seen nothing.
   * </ul>
   *
   * <p>The order of the records does not count. The check runs the newest version, and leaves out
   * what {@code validate()} refuses. The time grows with the number of transactions times the size
   * of the state, so give it some hundreds.
   *
   * @param machines makes a new machine at each call
   * @param questions each view must keep its answers to these
   * @throws AssertionError with the first difference
   */
  public static void check(
      Supplier<? extends StateMachine> machines, List<byte[]> transactions, byte[]... questions) {
    checkAs(machines, transactions.stream().map(one -> Map.entry("", one)).toList(), questions);
  }

  /**
   * As {@link #check}, but each transaction has a submitter: {@code Map.entry("ann", bytes)}. A
   * {@link MapState} finds that name in {@code submitter()}. The check leaves out what {@code
   * checkSubmitter()} refuses. The empty name is the replica's own process, which always passes.
   */
  public static void checkAs(
      Supplier<? extends StateMachine> machines,
      List<Map.Entry<String, byte[]>> transactions,
      byte[]... questions) {
    StateMachine first = started(machines.get());
    StateMachine replaying = started(machines.get());
    StateMachine reused = started(machines.get());
    List<byte[]> empty = copyOf(first.save());
    long txid = 0;
    boolean hasChanged = false;
    Exception refusal = null; // the last one
    for (Map.Entry<String, byte[]> transaction : transactions) {
      try {
        admit(first, transaction);
      } catch (Exception refused) {
        refusal = refused;
        continue;
      }
      String at = " at transaction " + ++txid;
      String before = " before transaction " + txid;
      Iterable<byte[]> saved = first.save();
      List<byte[]> records = copyOf(saved);
      View view = first.view();
      List<Object> answers = answers(view, questions);

      StateMachine loaded = started(machines.get());
      load(loaded, records);
      compare(first, loaded, questions, "load() does not restore what save() gave," + before);
      reused.reset();
      sameRecords(empty, reused.save(), "reset() leaves something behind," + before);
      load(reused, records);

      Reply reply = apply(first, txid, transaction);
      hasChanged |= !Arrays.deepEquals(sorted(records).toArray(), sorted(first.save()).toArray());
      follow(replaying, txid, transaction, reply, "apply() is not deterministic" + at);
      compare(first, replaying, questions, "apply() or save() is not deterministic" + at);
      String lost = "apply() depends on something that save() and load() do not keep" + at;
      follow(loaded, txid, transaction, reply, lost);
      compare(first, loaded, questions, lost);
      String left = "apply() depends on something that reset() leaves behind" + at;
      follow(reused, txid, transaction, reply, left);
      compare(first, reused, questions, left);

      String changed = "the result of save() changes" + at;
      try {
        sameRecords(records, saved, changed);
      } catch (Exception e) {
        throw new AssertionError(changed + ": " + e, e);
      }
      same(answers, answers(view, questions), "the result of view() changes" + at);
    }
    StateMachine loaded = started(machines.get());
    load(loaded, copyOf(first.save()));
    compare(first, loaded, questions, "load() does not restore what save() gave, at the end");
    if (!hasChanged && !(first instanceof MapState maps && maps.hasChangedTimers)) {
      throw new AssertionError(
          String.format(
              "no transaction has changed the state, so the check has seen nothing: %d of %d were"
                  + " refused before apply(). If the program needs submitters, use checkAs()",
              transactions.size() - txid, transactions.size()),
          refusal);
    }
  }

  private static StateMachine started(StateMachine machine) {
    String mistake = machine instanceof MapState ? ((MapState) machine).mistake() : null;
    if (mistake != null) {
      throw new AssertionError(mistake);
    }
    machine.useVersion(machine.newestVersion());
    machine.reset();
    return machine;
  }

  private static void admit(StateMachine machine, Map.Entry<String, byte[]> transaction)
      throws Exception {
    if (machine instanceof MapState maps) {
      maps.admit(transaction.getKey(), transaction.getValue());
    } else {
      machine.validate(bufferOf(transaction.getValue()));
    }
  }

  private static Reply apply(
      StateMachine machine, long txid, Map.Entry<String, byte[]> transaction) {
    if (machine instanceof MapState maps) {
      maps.submitterOfCheck = transaction.getKey();
    }
    return machine.apply(txid, bufferOf(transaction.getValue()));
  }

  private static void load(StateMachine machine, List<byte[]> records) {
    records.forEach(record -> machine.load(bufferOf(record)));
    machine.finishLoad();
  }

  private static void follow(
      StateMachine machine,
      long txid,
      Map.Entry<String, byte[]> transaction,
      Reply expected,
      String problem) {
    same(expected, apply(machine, txid, transaction), problem + ": the reply");
  }

  private static void compare(
      StateMachine first, StateMachine second, byte[][] questions, String problem) {
    sameRecords(first.save(), second.save(), problem);
    same(first.checksum(), second.checksum(), problem + ": the checksum");
    same(
        answers(first.view(), questions),
        answers(second.view(), questions),
        problem + ": the answers to the questions");
  }

  /** Each is a Reply, or the class of an exception. */
  private static List<Object> answers(View view, byte[][] questions) {
    List<Object> answers = new ArrayList<>();
    for (byte[] question : view == null ? new byte[0][] : questions) {
      try {
        Reply reply = QueryCaller.run(view, bufferOf(question), false);
        answers.add(Reply.of(reply.code(), reply.data().clone()));
      } catch (Exception e) {
        answers.add(e.getClass());
      }
    }
    return answers;
  }

  /** Replicas compare a sum over the records, which has no order. */
  private static void sameRecords(
      Iterable<byte[]> expected, Iterable<byte[]> found, String problem) {
    sameLists(sorted(expected), sorted(found), problem);
  }

  private static List<byte[]> sorted(Iterable<byte[]> records) {
    List<byte[]> copy = copyOf(records);
    copy.sort(ByteKeys::compare);
    return copy;
  }

  private static void same(Object expected, Object found, String problem) {
    if (expected instanceof List) {
      sameLists((List<?>) expected, (List<?>) found, problem);
    } else if (!expected.equals(found)) {
      throw new AssertionError(problem + ": expected " + expected + ", found " + found);
    }
  }

  private static void sameLists(List<?> expected, List<?> found, String problem) {
    for (int i = 0; i < Math.max(expected.size(), found.size()); i++) {
      Object[] one = {i < expected.size() ? expected.get(i) : null};
      Object[] other = {i < found.size() ? found.get(i) : null};
      if (!Arrays.deepEquals(one, other)) {
        throw new AssertionError(
            String.format(
                "%s: as number %d expected %s, found %s",
                problem, i + 1, printed(one[0]), printed(other[0])));
      }
    }
  }

  private static String printed(Object value) {
    if (!(value instanceof byte[])) {
      return value == null ? "none" : value.toString();
    }
    byte[] bytes = (byte[]) value;
    StringBuilder text = new StringBuilder("\"");
    for (byte one : Arrays.copyOf(bytes, Math.min(bytes.length, 100))) {
      text.append(one >= ' ' && one < 127 ? "" + (char) one : String.format("\\x%02x", one));
    }
    return text.append(bytes.length > 100 ? "\"..." : "\"").toString();
  }

  private static List<byte[]> copyOf(Iterable<byte[]> records) {
    List<byte[]> copy = new ArrayList<>();
    records.forEach(record -> copy.add(record.clone()));
    return copy;
  }

  private static ByteBuffer bufferOf(byte[] bytes) {
    return ByteBuffer.wrap(bytes.clone());
  }
}
