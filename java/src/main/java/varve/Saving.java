package varve;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import varve.internal.FieldWriter;

/**
 * The records of one save(), on their way into an image. They must show the state as it was at that
 * call, though workers fetch them while apply() goes on. Where a later change can be seen, it is
 * kept out of the image, or the image fails.
 *
 * <p>For that the loop waits for the program's iterator() and for some calls of its encoders. Both
 * may be slow or take a lock. So they run on the thread "varve-save", and the wait has a limit.
 */
final class Saving {
  private static final int BATCH_BYTES = 64 << 10;
  private static final int COPIED_BYTES_MAX = 16 << 20;
  private static final long SLICE_MS = 10;
  private static final int SLICES_PER_SECOND_MAX = 25;
  private static final AtomicLong NEWEST = new AtomicLong();
  private static final ThreadLocal<Saving> CURRENT = new ThreadLocal<>();

  private final Lock encoding = new ReentrantLock(true);
  private final List<WeakReference<?>> references = new ArrayList<>();
  private final FieldWriter batch = new FieldWriter();
  private final Executor helper =
      new ThreadPoolExecutor(0, 1, 100, MILLISECONDS, new LinkedBlockingQueue<>(), Saving::daemon);
  private final CompletableFuture<Iterator<byte[]>> records = new CompletableFuture<>();
  private volatile long number = Long.MAX_VALUE; // until save() has returned
  private volatile Throwable failure;
  private final boolean writesItself; // a step of the iterator appends to the batch
  private boolean hasEnded;

  // These belong to the loop.
  private long secondBegan = System.nanoTime();
  private int slicesWaited;

  /** Runs on the loop. It waits for the iterator, because an Iterable may read the state then. */
  Saving(StateMachine machine) {
    // The garbage of a large image would cause a pause of the JVM, so the maps make none.
    writesItself = machine instanceof MapState;
    Iterable<byte[]> saved =
        writesItself
            ? ((MapState) machine).records(batch)
            : Objects.requireNonNull(within(machine::save), "save() has returned null");
    number = NEWEST.incrementAndGet();
    if (writesItself || storesItsElements(saved)) { // no code of the program runs
      records.complete(iteratorOf(saved));
    } else if (!endsInTime(() -> records.complete(iteratorOf(saved)))) {
      fail(
          "iterator() of the result of save() is slow, and may read the state too late. Do that"
              + " work in save() itself, or in next() of an Iterable that is no Collection");
      records.complete(null);
    }
  }

  /** The number of the last save() in this JVM. */
  static long newest() {
    return NEWEST.get();
  }

  /** The one for which this thread runs the program's code, or null. */
  static Saving ofThisThread() {
    return CURRENT.get();
  }

  /** Returns one field with the next records, which is empty at the end. Other bytes may follow. */
  byte[] nextBatch() {
    if (hasEnded) {
      throw new IllegalStateException("the records of one save() are good for one pass only");
    }
    batch.clear();
    batch.number(0);
    hasEnded = true; // also after an exception
    try {
      hasEnded = !within(this::fill);
      ByteBuffer.wrap(batch.array()).order(LITTLE_ENDIAN).putLong(batch.size() - Long.BYTES);
      return batch.array();
    } finally {
      if (hasEnded) {
        references.forEach(WeakReference::clear);
      }
    }
  }

  /** The reference is cleared after the last record, or when Varve has given up the image. */
  <T> WeakReference<T> untilTheEnd(T object) {
    WeakReference<T> reference = new WeakReference<>(object);
    references.add(reference);
    return reference;
  }

  /** Whether save() had returned when newest() had this value. */
  boolean isOlderThan(long newestThen) {
    return newestThen >= number;
  }

  /** Fails the image. */
  void fail(String reason) {
    failure = new IllegalStateException("the image may be newer than its txid: " + reason);
  }

  /** The program's encoders need not be thread-safe. */
  <T> T alone(Supplier<T> encode) {
    encoding.lock();
    try {
      return encode.get();
    } finally {
      encoding.unlock();
    }
  }

  /** Runs an encoder for apply(). An exception fails the image, and not the transaction. */
  void help(Supplier<?> encode) {
    if (failure == null && !endsInTime(() -> alone(encode))) {
      fail("an encoder of records() is slow, so apply() gets values that are not encoded yet");
    }
  }

  /** Counts the wait in slices, so that a pause of the whole JVM costs only one. */
  private boolean endsInTime(Supplier<?> code) {
    CountDownLatch ended = begin(code);
    if (System.nanoTime() - secondBegan > SECONDS.toNanos(1)) {
      secondBegan = System.nanoTime();
      slicesWaited = 0;
    }
    for (; slicesWaited < SLICES_PER_SECOND_MAX; slicesWaited++) {
      try {
        if (ended.await(SLICE_MS, MILLISECONDS)) {
          return true;
        }
      } catch (InterruptedException leftByTheProgram) {
        continue;
      }
    }
    return false;
  }

  private CountDownLatch begin(Supplier<?> code) {
    CountDownLatch ended = new CountDownLatch(1);
    helper.execute(
        () -> {
          try {
            within(code);
          } catch (Throwable thrown) {
            failure = thrown;
            records.complete(null);
          } finally {
            ended.countDown();
          }
        });
    return ended;
  }

  private static Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "varve-save");
    thread.setDaemon(true);
    return thread;
  }

  private boolean fill() {
    Iterator<byte[]> rest = records.join();
    while (failure == null && batch.size() < BATCH_BYTES && rest.hasNext()) {
      byte[] record = rest.next();
      if (!writesItself) {
        batch.bytes(record);
      }
    }
    if (failure != null) {
      throw Throwables.unchecked(failure);
    }
    return batch.size() > Long.BYTES;
  }

  private <T> T within(Supplier<T> code) {
    CURRENT.set(this);
    try {
      return code.get();
    } finally {
      CURRENT.set(null);
    }
  }

  /** A collection may be the state itself, and so may its arrays. */
  static Iterator<byte[]> iteratorOf(Iterable<byte[]> saved) {
    if (!storesItsElements(saved)) {
      return saved instanceof Collection ? copyOf(saved.iterator()) : saved.iterator();
    }
    List<byte[]> all = new ArrayList<>((Collection<byte[]>) saved);
    int[] checksums = all.stream().mapToInt(Bytes::crcOf).toArray();
    return IntStream.range(0, all.size())
        .mapToObj(i -> unchanged(all.get(i).clone(), checksums[i]))
        .iterator();
  }

  /** A wrapper or a class of the program may make each element on demand. */
  private static boolean storesItsElements(Iterable<byte[]> saved) {
    return saved instanceof Collection
        && saved.getClass().getName().matches("java\\.util\\.(?!Collections|Abstract).*");
  }

  /** The records may share one array, and all of them together may exceed the heap. */
  private static Iterator<byte[]> copyOf(Iterator<byte[]> all) {
    List<byte[]> copy = new ArrayList<>();
    for (long bytes = 0; bytes < COPIED_BYTES_MAX && all.hasNext(); ) {
      byte[] record = all.next().clone();
      copy.add(record);
      bytes += record.length + 32; // with the header of the array, and the reference
    }
    if (all.hasNext()) {
      throw new IllegalStateException(
          "the collection of save() makes its elements on demand, and is too large for a copy. If it"
              + " never changes, return collection::iterator");
    }
    return copy.iterator();
  }

  private static byte[] unchanged(byte[] record, int checksum) {
    if (Bytes.crcOf(record) != checksum) {
      throw new IllegalStateException(
          "an array has changed after save() has returned it, so the image would be newer than its"
              + " txid. Return copies");
    }
    return record;
  }
}
