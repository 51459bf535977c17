package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.IOUtils;
import varve.internal.FieldWriter;

/**
 * Answers the requests of hadoop/native/java_store.h with Hadoop's clients for ZooKeeper and HDFS.
 * It owns one client for each address, and makes it at the first request. Any thread may call it.
 */
final class StoreService implements Closeable {
  /** Requests that hang keep their threads. Above this number a new request fails at once. */
  private static final int THREADS_MAX = 128;

  /** As in hadoop/native/java_store.cc. */
  private enum Call {
    CREATE,
    OVERWRITE,
    GET,
    LIST,
    REMOVE,
    WATCH,
    REROUTE,
    STALL_RISKS
  }

  /** The beginning of each request. */
  private static final class Head {
    final Call call;
    final String scheme;
    final String hosts;
    final String path;
    final boolean open;

    Head(FieldReader in) {
      call = Call.values()[in.integer()];
      scheme = in.text();
      hosts = String.join(",", in.texts());
      path = in.text();
      open = in.flag();
    }

    String key() {
      return String.join(" ", scheme, hosts, path, Boolean.toString(open));
    }
  }

  private final Configuration conf;
  private final Refusals refusals;
  private final Map<String, PassiveStore> stores = new ConcurrentHashMap<>();
  private final ExecutorService threads =
      new ThreadPoolExecutor(
          0,
          THREADS_MAX,
          1,
          TimeUnit.MINUTES,
          new SynchronousQueue<>(),
          Journal.daemons("varve-store"));

  StoreService(Configuration conf) {
    this(conf, null);
  }

  /** Without `refusals` the caller alone reports the errors. */
  StoreService(Configuration conf, Refusals refusals) {
    this.conf = conf;
    this.refusals = refusals;
  }

  /** Answers the requests of a journal until that is closed and freed. Then closes this service. */
  void serve(NativeJournal journal) {
    while (true) {
      try {
        FieldReader in = new FieldReader(journal.askUntilFreed(NativeJournal::storeCalls));
        while (in.hasMore()) {
          long number = in.number();
          start(in.bytes(), answer -> journal.answerStoreCall(number, answer));
        }
      } catch (VarveException | RuntimeException | Error e) {
        if (e instanceof VarveException && ((VarveException) e).is("closed")) {
          close();
          return;
        }
        // The lost requests run into their time limit. This thread must go on.
        Journal.LOG.error("Taking the requests for a store failed", e);
      }
    }
  }

  /** Does not wait. */
  void start(byte[] request, Consumer<byte[]> answer) {
    FieldReader in = new FieldReader(request);
    Head head = new Head(in);
    // On another thread the next request could overtake it, and go to the silent server.
    if (head.call == Call.REROUTE) {
      PassiveStore store = stores.get(head.key());
      answer.accept(success(new byte[0], null));
      if (store != null) {
        store.reroute();
      }
      return;
    }
    try {
      threads.execute(() -> run(head, in, answer));
    } catch (RejectedExecutionException e) {
      answer.accept(failure("io", THREADS_MAX + " earlier requests have no answer yet", null));
    }
  }

  @Override
  public synchronized void close() {
    threads.shutdownNow();
    stores.values().forEach(IOUtils::closeStream);
    stores.clear();
  }

  private void run(Head head, FieldReader in, Consumer<byte[]> answer) {
    Call call = head.call;
    String what = call + " in " + head.scheme + "://" + head.hosts + head.path;
    PassiveStore store = null;
    try {
      store = storeAt(head);
      if (call == Call.WATCH) {
        store.watch(in.text(), () -> answer.accept(success(new byte[0], null)));
      } else {
        byte[] result =
            resultOf(store, call, in.text(), in.bytes(), PassiveStore.Read.values()[in.integer()]);
        if (refusals != null) {
          refusals.granted(what);
        }
        answer.accept(success(result, store));
      }
    } catch (VarveException e) {
      if (refusals != null && e.is("permission")) {
        refusals.denied(what, e.getMessage());
      }
      answer.accept(failure(e.code(), e.getMessage(), store));
    } catch (Exception e) {
      answer.accept(failure("io", e.toString(), store));
    }
  }

  private static byte[] resultOf(
      PassiveStore store, Call call, String name, byte[] bytes, PassiveStore.Read read)
      throws Exception {
    switch (call) {
      case CREATE:
        store.create(name, bytes);
        return new byte[0];
      case OVERWRITE:
        store.overwrite(name, bytes);
        return new byte[0];
      case GET:
        return store.get(name, read);
      case LIST:
        return namesAbove(new String(bytes, UTF_8), store.list(name));
      case REMOVE:
        store.remove(name);
        return new byte[0];
      case STALL_RISKS:
        FieldWriter out = new FieldWriter();
        return out.list(store.stallRisks(), out::text).toBytes();
      default:
        throw new IllegalArgumentException(call + " has no result");
    }
  }

  private static byte[] namesAbove(String after, List<String> all) {
    List<String> names = new ArrayList<>(all);
    names.removeIf(name -> name.compareTo(after) <= 0);
    names.sort(null);
    FieldWriter out = new FieldWriter();
    return out.list(names, out::text).toBytes();
  }

  private synchronized PassiveStore storeAt(Head head) throws IOException {
    if (threads.isShutdown()) {
      throw new IOException("the journal is closed");
    }
    String key = head.key();
    if (!stores.containsKey(key)) {
      Optional<String> objection =
          head.open ? Optional.empty() : ClearText.objection(conf, head.scheme, head.hosts);
      if (objection.isPresent()) {
        throw new VarveException("invalid_argument", objection.get());
      }
      stores.put(
          key,
          head.scheme.equals("zk")
              ? new ZooKeeperStore(conf, head.hosts, head.path, head.open)
              : new HdfsStore(conf, head.hosts, head.path));
    }
    return stores.get(key);
  }

  private static byte[] success(byte[] result, PassiveStore store) {
    return withStateOf(store, new FieldWriter().text("").bytes(result));
  }

  /** Hadoop's exceptions may have the server's stack trace behind their first line. */
  private static byte[] failure(String code, String text, PassiveStore store) {
    return withStateOf(store, new FieldWriter().text(code).text(text.split("\n", 2)[0]));
  }

  /** So the native side knows both without a request. `store` may be null. */
  private static byte[] withStateOf(PassiveStore store, FieldWriter out) {
    List<String> problems = store == null ? Collections.emptyList() : store.problems();
    return out.list(problems, out::text).number(store == null ? 0 : store.reconnects()).toBytes();
  }
}
