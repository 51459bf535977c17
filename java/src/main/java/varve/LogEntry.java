package varve;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import varve.internal.FieldReader;

/** One committed transaction, or one expiry of timers, from a {@link LogReader}. */
public final class LogEntry {
  private final long txid;
  private final long epoch;
  private final Instant time;
  private final String submitter;
  private final byte[] transaction;
  private final List<CompoundKey<String, String>> expired = new ArrayList<>();

  LogEntry(FieldReader in) {
    txid = in.number();
    epoch = in.number();
    time = Instant.EPOCH.plus(in.number(), ChronoUnit.MICROS);
    submitter = in.text();
    transaction = in.bytes();
    for (long count = in.number(); count > 0; count--) {
      expired.add(CompoundKey.of(in.text(), in.text()));
    }
  }

  /** The position in the log. */
  public long txid() {
    return txid;
  }

  /** That of the leader who wrote it. */
  public long epoch() {
    return epoch;
  }

  /** By the clock of that leader. */
  public Instant time() {
    return time;
  }

  /** As {@link MapState#submitter}. */
  public String submitter() {
    return submitter;
  }

  /** As it was submitted; empty for an expiry. You may keep the array. */
  public byte[] transaction() {
    return transaction;
  }

  /** The set and the key of each timer of an expiry. A transaction has none. */
  public List<CompoundKey<String, String>> expired() {
    return expired;
  }
}
