package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Timers, calls, watches, gauges and the reader of the log. */
public class TimersTest extends World {
  /** A transaction is `VERB KEY MILLISECONDS`, and may end with "rollback" or "bug". */
  private static final class Crew extends MapState {
    final StateMap<Long, String> expired = map("expired", Codec.LONG, Codec.STRING);
    final Timers leases = timers("leases", this::expire);
    final Timers deadlines = timers("deadlines", this::expire);
    final transient AtomicInteger failures = new AtomicInteger();

    private void expire(String key) {
      expired.put((long) expired.size(), key);
      if (failures.getAndDecrement() > 0) {
        throw new IllegalStateException("a bug");
      }
    }

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      String[] words = new String(transaction, UTF_8).split(" ");
      Duration time = Duration.ofMillis(Long.parseLong(words[2]));
      if (words[0].equals("lease")) {
        leases.setLease(words[1], time);
      } else if (words[0].equals("at")) {
        deadlines.setAt(words[1], transactionTime().plus(time));
      } else if (words[0].equals("cancel")) {
        leases.cancel(words[1]);
      }
      if (words.length > 3 && words[3].equals("bug")) {
        throw new IllegalStateException("a bug");
      } else if (words.length > 3) {
        throw new Rollback(Reply.of(9));
      }
      return Reply.of(leases.renew(words[1]) ? 1 : 0);
    }

    @Override
    protected Reply query(byte[] key) {
      if (key.length > 0) {
        leases.cancel("a");
      }
      return Reply.of(0, leases.size() + deadlines.size() + " " + expired.values());
    }

    @Override
    protected Reply onCall(Call call, byte[] message) throws Exception {
      if (message.length > 0) {
        return call.leadership().submit(message).get().reply();
      }
      return Reply.of(leases.renew(call.caller()) ? 1 : 0, leases.contains(call.caller()) + "");
    }

    @Override
    protected void gauges(Gauges gauges) {
      gauges.add("crew_leases", leases.size(), "of", "a \"crew\"");
    }
  }

  private static String textOf(InputStream bytes) {
    try (Scanner all = new Scanner(bytes, "UTF-8")) {
      return all.useDelimiter("\\A").next();
    }
  }

  private static void awaitState(Replica replica, String state) throws Exception {
    while (!read(replica).equals(state)) {
      Thread.sleep(10);
    }
  }

  @Test
  public void deadlinesExpireInTheirOrderAndALeaseNoSoonerThanItsDuration() throws Exception {
    Replica replica = start(new Crew());
    write(replica, "at second 400");
    write(replica, "at first 0");
    awaitState(replica, "0 [first, second]");
    long began = System.nanoTime();
    write(replica, "lease a 300");
    awaitState(replica, "0 [first, second, a]");
    assertTrue(System.nanoTime() - began >= 300_000_000);
  }

  @Test
  public void aCallRenewsTheLeaseOfItsCallerAndLogsNothing() throws Exception {
    Replica replica = start(new Crew());
    assertEquals(Reply.of(0, "false"), replica.callAs("a", bytes("")).get().reply());
    write(replica, "lease a 3000");
    write(replica, "lease b 3000");
    while (read(replica).equals("2 []")) {
      assertEquals(Reply.of(1, "true"), replica.callAs("a", bytes("")).get().reply());
      Thread.sleep(50);
    }
    assertEquals("1 [b]", read(replica));
    replica.close();
    try (LogReader reader = LogReader.builder(journal()).withExpiries().open()) {
      List<String> all = new ArrayList<>();
      while (all.size() < 3) {
        for (LogEntry entry : reader.next(Duration.ofSeconds(30))) {
          all.add(new String(entry.transaction(), UTF_8) + entry.expired());
        }
      }
      assertEquals(Arrays.asList("lease a 3000[]", "lease b 3000[]", "[leases/b]"), all);
      try (LogReader later = LogReader.builder(journal()).token(reader.token()).open()) {
        assertEquals(0, later.next(Duration.ofMillis(300)).size());
      }
    }
  }

  @Test
  public void aRollbackAndABugUndoTheTimersAndAnImageKeepsThem() throws Exception {
    Replica replica = start(new Crew());
    assertEquals(1, write(replica, "lease a 600000").reply().code());
    write(replica, "at b 600000");
    assertEquals(9, write(replica, "cancel a 0 rollback").reply().code());
    assertEquals(9, write(replica, "lease c 1 rollback").reply().code());
    assertEquals(ErrorCode.REFUSED, failureOf(replica.submit(bytes("at d 0 bug"))).errorCode());
    expect("from 1 ms", failureOf(replica.submit(bytes("lease e 0"))).getMessage());
    expect("apply()", failureOf(replica.query(bytes("change"))).getMessage());
    assertEquals("2 []", read(replica));
    replica.checkpoint();
    Process viewer =
        new ProcessBuilder(System.getProperty("varve.tool"), "image", "cat", journal()).start();
    expect("\"leaseMs\":600000", textOf(viewer.getInputStream()));
    assertEquals(0, viewer.waitFor());
    View view = replica.view(View.class, Freshness.LATEST);
    assertThrows(IllegalStateException.class, () -> view.query(ByteBuffer.allocate(0)));
    write(replica, "lease f 600000");
    replica.close();
    Crew again = new Crew();
    assertEquals("3 []", read(start(again)));
    assertThrows(IllegalStateException.class, again.leases::size);
    assertThrows(
        IllegalArgumentException.class,
        () -> new Crew().map("leases_timers", Codec.LONG, Codec.LONG));
  }

  @Test
  public void anExpiryThatThrowsIsUndoneAndTriedAgain() throws Exception {
    Crew crew = new Crew();
    crew.failures.set(1);
    Replica replica = start(crew);
    write(replica, "at a 0");
    awaitState(replica, "0 [a]");
    assertEquals(1, replica.status().skipped());
    replica.checkpoint();
    for (String[] shown :
        new String[][] {
          {"log", "{\"text\":\"at a 0\"}"},
          {"image", "\"map\":\"expired\",\"key\":\"8000000000000000\",\"value\":{\"text\":\"a\"}"}
        }) {
      String tool = System.getProperty("varve.tool");
      Process viewer = new ProcessBuilder(tool, shown[0], "cat", journal()).start();
      expect(shown[1], textOf(viewer.getInputStream()));
    }
  }

  @Test
  public void aClientCallsAndWatches() throws Exception {
    Replica replica = own(file().listen("127.0.0.1:0").start(new Crew()));
    Client client = own(Client.builder("").replicas("127.0.0.1:" + replica.status().port()).open());
    BlockingQueue<Object> news = new LinkedBlockingQueue<>();
    client.watch(
        bytes(""), (answer, error) -> news.add(error == null ? answer.reply() : error.errorCode()));
    assertEquals(Reply.of(0, "0 []"), news.poll(30, SECONDS));
    client.watch(bytes("change"), (answer, error) -> news.add(error.errorCode()));
    assertEquals(ErrorCode.REFUSED, news.poll(30, SECONDS));
    assertEquals(1, client.call(bytes("lease a 600000")).get().reply().code());
    assertEquals(Reply.of(0, "1 []"), news.poll(30, SECONDS));
    client.close();
    assertEquals(Arrays.asList(ErrorCode.CLOSED), new ArrayList<>(news));
  }

  @Test
  public void aWatchThatAsksForTheTimeRunsAgainWithoutAWrite() throws Exception {
    class Clock extends MapState {
      @Override
      protected Reply apply(long txid, byte[] transaction) {
        return Reply.OK;
      }

      @Override
      protected Reply query(byte[] question) {
        return Reply.of(View.time().toEpochMilli());
      }

      @Override
      protected Reply onCall(Call call, byte[] message) {
        return query(message);
      }
    }
    Replica replica = start(new Clock());
    BlockingQueue<Long> times = new LinkedBlockingQueue<>();
    replica.watch(bytes(""), (now, error) -> times.add(error == null ? now.reply().code() : 0));
    long first = times.take();
    assertTrue(first > 0 && times.take() > first);
    assertTrue(replica.callAs("a", bytes("")).get().reply().code() > first);
    assertThrows(IllegalStateException.class, View::time);
  }

  @Test
  public void theMetricsHaveTheProgramsGauges() throws Exception {
    Replica replica = own(file().option("http", "127.0.0.1:0").start(new Crew()));
    write(replica, "lease a 600000");
    URL page = URI.create("http://127.0.0.1:" + replica.status().httpPort() + "/metrics").toURL();
    for (String text = ""; !text.contains("\ncrew_leases{of=\"a \\\"crew\\\"\"} 1\n"); ) {
      Thread.sleep(100);
      text = textOf(page.openStream());
    }
  }
}
