package varve.bench;

import java.util.concurrent.CompletableFuture;

/** A client, or the member in this process. */
interface Door {
  /** Completes when the transaction is durable on two members, and applied. */
  CompletableFuture<?> write(byte[] transaction);

  /** Gives the key's value, linearizably. */
  CompletableFuture<byte[]> read(byte[] key);

  /** Fails unless the key has a lease. Only a client of Varve can do that. */
  default CompletableFuture<?> renew(byte[] key) {
    throw new UnsupportedOperationException("this door has no leases");
  }
}
