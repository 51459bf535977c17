package varve.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import varve.Call;
import varve.Reply;
import varve.Timers;

/** Each key has a lease too. A call renews the lease of its key, or has the code 1. */
final class TimedTable extends Table {
  private final Timers leases = timers("workers", key -> {});

  @Override
  void put(byte[] entry) {
    super.put(entry);
    leases.setLease(new String(entry, 0, KEY_BYTES, UTF_8), Duration.ofHours(1));
  }

  @Override
  protected Reply onCall(Call call, byte[] key) {
    return leases.renew(new String(key, UTF_8)) ? Reply.OK : Reply.of(1);
  }
}
