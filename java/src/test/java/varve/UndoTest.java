package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A transaction of a MapState is all or nothing. */
public class UndoTest extends World {
  static class Bank extends MapState {
    final Map<String, byte[]> accounts = map("accounts", Codec.STRING, Codec.BYTES);
    final Map<Long, String> history = map("history", Codec.LONG, Codec.STRING);
    transient int count;

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      String verb = new String(transaction, UTF_8);
      accounts.computeIfAbsent("a", absent -> new byte[1])[0]++;
      history.put((long) count++, verb);
      switch (verb) {
        case "rollback":
          history.clear();
          throw new Rollback(Reply.of(7, "no room"));
        case "bug":
          throw new IllegalStateException("a bug");
        case "recursion":
          return Reply.of(depth());
        case "absurd":
          return Reply.of(0, new byte[Integer.MAX_VALUE]);
        case "null":
          return null;
        default:
          return Reply.of(count);
      }
    }

    private int depth() {
      return depth() + 1;
    }

    @Override
    protected Reply query(byte[] question) {
      return Reply.of(0, accounts.get("a")[0] + " " + history);
    }

    @Override
    protected void rebuild() {
      count = history.size();
    }
  }

  @Test
  public void aRollbackUndoesTheMapsAndGivesItsReply() throws Exception {
    Replica replica = start(new Bank());
    write(replica, "x");
    assertEquals(Reply.of(7, "no room"), replica.submit(bytes("rollback")).get().reply());
    write(replica, "y");
    assertEquals("2 {0=x, 1=y}", read(replica));
    assertEquals(0, replica.status().skipped());
  }

  @Test
  public void aBugCostsOneRequest() throws Exception {
    Replica replica = start(new Bank());
    write(replica, "x");
    for (String verb : new String[] {"bug", "recursion", "null"}) {
      Throwable refusal =
          assertThrows(ExecutionException.class, replica.submit(bytes(verb))::get).getCause();
      assertEquals(ErrorCode.REFUSED, ((VarveException) refusal).errorCode());
    }
    write(replica, "y");
    assertEquals("2 {0=x, 1=y}", read(replica));
    assertEquals(3, replica.status().skipped());
    replica.close();
    assertEquals("2 {0=x, 1=y}", read(start(new Bank())));
  }

  @Test
  public void anAbsurdSizeIsUndone() {
    Bank bank = new Bank();
    bank.apply(1, ByteBuffer.wrap(bytes("x")));
    assertThrows(OutOfMemoryError.class, () -> bank.apply(2, ByteBuffer.wrap(bytes("absurd"))));
    assertFalse(bank.hasBegunChange);
    assertEquals(Map.of(0L, "x"), bank.history);
    assertEquals(1, bank.count);
  }

  /** Each level of its recursion changes a map, so the stack overflows within a change. */
  private static final class Chain extends MapState {
    final StateMap<Long, Long> links = map("links", Codec.LONG, Codec.LONG);
    final Map<CompoundKey<Long, Long>, Long> byValue = index(links, Codec.LONG, value -> -value);
    final Map<CompoundKey<Long, Long>, Long> byRest = index(links, Codec.LONG, value -> value % 7);
    transient boolean catches;

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      if (txid == 0) {
        LongStream.range(0, 300).forEach(key -> links.put(3 * key, key));
        return Reply.OK;
      }
      try {
        return Reply.of(descend(txid));
      } catch (StackOverflowError overflow) {
        if (!catches) {
          throw overflow;
        }
        return Reply.OK;
      }
    }

    private long descend(long level) {
      if (level % 3 == 0) {
        links.remove(level * 31 % 1000);
      } else {
        links.put(level * 31 % 1000, level);
      }
      return descend(level + 1) + 1;
    }

    List<Object> content() {
      return List.of(checksum(), links.size(), byValue.size(), "" + links + byValue + byRest);
    }
  }

  @Test
  public void aStackOverflowWithinAChangeOfAMapIsUndone() throws Exception {
    Chain chain = new Chain();
    chain.apply(0, ByteBuffer.allocate(0));
    List<Object> before = chain.content();
    for (long txid = 1; txid <= 80; txid++) {
      long first = txid;
      chain.catches = txid > 60;
      FutureTask<Reply> task = new FutureTask<>(() -> chain.apply(first, ByteBuffer.allocate(0)));
      new Thread(null, task, "small stack", (200 << 10) + txid * 4096 % (64 << 10)).start();
      try {
        task.get();
        assertTrue(chain.catches);
        assertEquals(chain.links.size(), chain.byValue.size());
        assertEquals(chain.links.size(), chain.byRest.size());
        before = chain.content();
      } catch (ExecutionException failed) {
        assertEquals(StackOverflowError.class, failed.getCause().getClass());
        assertFalse(chain.hasBegunChange);
        assertEquals(before, chain.content());
      }
    }
  }

  @Test
  public void randomTransactionsAgreeWithATreeMap() {
    class Numbers extends MapState {
      final Map<Long, Long> all = map("all", Codec.LONG, Codec.LONG);

      @Override
      protected Reply apply(long seed, byte[] transaction) {
        if (!play(seed, all)) {
          throw new Rollback(Reply.of(1));
        }
        return Reply.OK;
      }
    }
    Numbers undone = new Numbers();
    Numbers spared = new Numbers();
    Map<Long, Long> model = new TreeMap<>();
    for (long seed = 0; seed < 2000; seed++) {
      if (undone.apply(seed, ByteBuffer.allocate(0)).code() == 0) {
        spared.apply(seed, ByteBuffer.allocate(0));
        assertTrue(play(seed, model));
      }
      assertEquals(model, undone.all, "seed " + seed);
      assertEquals(spared.checksum(), undone.checksum(), "seed " + seed);
    }
  }

  /** Returns whether the transaction shall have an effect. */
  private static boolean play(long seed, Map<Long, Long> map) {
    Random random = new Random(seed * 7919);
    for (int steps = random.nextInt(100); steps > 0; steps--) {
      long key = random.nextInt(3000);
      int action = random.nextInt(1000);
      if (action == 0) {
        map.clear();
      } else if (action < 10) {
        map.keySet().removeIf(one -> one % 97 == key % 97);
      } else if (action < 20) {
        addToSuccessors(map);
      } else if (action < 300) {
        map.remove(key);
      } else {
        map.merge(key, seed, Long::sum);
      }
    }
    return random.nextBoolean();
  }

  /** A TreeMap lets a loop change values too. */
  private static void addToSuccessors(Map<Long, Long> map) {
    map.forEach((key, value) -> map.computeIfPresent(key + 1, (next, own) -> own + value));
  }

  static final class Ids {
    long last;
  }

  @Test
  public void aFinalFieldWhoseObjectCanChangeFailsTheStart() {
    class Jobs extends Bank {
      final String name = "jobs";
      final Codec<Long> codec = Codec.LONG;
      final Ids ids = new Ids();
    }
    expect("field ids", assertThrows(VarveException.class, () -> start(new Jobs())).getMessage());
  }
}
