package varve.bench;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;
import varve.Client;
import varve.Codec;
import varve.CompoundKey;
import varve.Freshness;
import varve.LogReader;
import varve.MapState;
import varve.Reply;
import varve.StateMap;
import varve.StateRange;

/**
 * The rows in Java of {@code bench/run --only width}. The commands print as those in bench/width.
 *
 * <pre>
 * Width maps RECORDS
 * Width send PROFILE ROUTE TIMES REQUEST_FILE RETRY_FILE
 * Width read JOURNAL COUNT
 * </pre>
 */
public final class Width extends MapState {
  private static transient long sink;

  private final StateMap<String, String> jobs = map("jobs", Codec.STRING, Codec.STRING);
  private final StateRange<CompoundKey<String, String>, String> byOwner =
      index(jobs, Codec.STRING, owner -> owner);
  private transient Runnable work;

  @Override
  protected Reply apply(long txid, byte[] transaction) {
    work.run();
    return Reply.OK;
  }

  private static double threadSeconds() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1e9;
  }

  private static double processSeconds() {
    return ManagementFactory.getPlatformMXBean(com.sun.management.OperatingSystemMXBean.class)
        .getProcessCpuTime() / 1e9;
  }

  /** Each step is a transaction. */
  private String row(String name, int count, IntConsumer own, IntConsumer other) {
    ByteBuffer none = ByteBuffer.allocate(0);
    double began = threadSeconds();
    for (int i = 0; i < count; i++) {
      int step = i;
      work = () -> own.accept(step);
      apply(1, none);
    }
    double between = threadSeconds();
    for (int i = 0; i < count; i++) {
      other.accept(i);
    }
    return name + "\t" + (between - began) + "\tTreeMap\t" + (threadSeconds() - between) + "\n";
  }

  private String row(String name, int count, NavigableMap<String, String> plain,
      ObjIntConsumer<NavigableMap<String, String>> step) {
    return row(name, count, i -> step.accept(jobs.sorted(), i), i -> step.accept(plain, i));
  }

  private static void add(Map<?, String> range) {
    range.values().forEach(owner -> sink += owner.length());
  }

  private String loopOfView(Map<String, String> plain) {
    Map<String, String> frozen = jobs.in(view());
    return row("loop of a view", 1, i -> add(frozen), i -> add(plain));
  }

  private String maps(int count) {
    String[] keys = new String[count];
    String[] owners = new String[count];
    for (int i = 0; i < count; i++) {
      keys[i] = "/queues/nightly/job-" + (i * 0x9e3779b97f4a7c15L >>> 16);
      owners[i] = "user" + i % (count / 100);
    }
    TreeMap<String, String> plain = new TreeMap<>();
    TreeMap<String, String> index = new TreeMap<>();
    return row("put", count, i -> jobs.put(keys[i], owners[i]), i -> {
          plain.put(keys[i], owners[i]);
          index.put(owners[i] + " " + keys[i], owners[i]);
        })
        + row("get", count, plain, (map, i) -> sink += map.get(keys[i]).length())
        + row("loop", 1, plain, (map, i) -> add(map))
        + row("reversed loop", 1, plain, (map, i) -> add(map.descendingMap()))
        + row("higher entry", count / 10, plain, (map, i) -> map.higherEntry(keys[i]))
        + row("range of an index", count / 100,
            i -> add(StateRange.startingWith(byOwner, owners[i])),
            i -> add(index.subMap(owners[i] + " ", owners[i] + "!")))
        + loopOfView(plain)
        + row("remove", count / 10, i -> jobs.remove(keys[i]),
            i -> index.remove(plain.remove(keys[i]) + " " + keys[i]));
  }

  private static double send(Client client, String route, int times, byte[] request, byte[] retry)
      throws Exception {
    Semaphore answers = new Semaphore(0);
    AutoCloseable watch = () -> {};
    if (route.equals("watch")) {
      watch = client.watch(request, (answer, error) -> answers.release());
      answers.acquire();
    }
    double began = processSeconds();
    for (int i = 0; i < times; i++) {
      if (route.equals("query")) {
        client.query(request, Freshness.LATEST).get();
      } else if (route.equals("call")) {
        client.call(request).get();
      } else {
        client.submit(route.equals("watch") ? retry : request).get();
        answers.acquire(route.equals("watch") ? 1 : 0);
      }
    }
    double seconds = processSeconds() - began;
    watch.close();
    return seconds;
  }

  public static void main(String[] words) throws Exception {
    if (words[0].equals("maps")) {
      for (int warmUp = 0; warmUp < 3; warmUp++) {
        new Width().maps(30_000);
      }
      System.out.print(new Width().maps(Integer.parseInt(words[1])));
    } else if (words[0].equals("send")) {
      try (Client client = Client.open(Paths.get(words[1]))) {
        System.out.println(send(client, words[2], Integer.parseInt(words[3]),
            Files.readAllBytes(Paths.get(words[4])), Files.readAllBytes(Paths.get(words[5]))));
      }
    } else {
      try (LogReader reader = LogReader.builder(words[1]).open()) {
        for (int left = Integer.parseInt(words[2]); left > 0; ) {
          left -= reader.next(Duration.ofMinutes(1)).size();
        }
      }
    }
  }
}
