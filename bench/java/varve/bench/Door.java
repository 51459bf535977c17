package varve.bench;

import java.util.concurrent.CompletableFuture;

/** A client, or the member in this process. */
interface Door {
  /** Completes when the transaction is durable on two members, and applied. */
  CompletableFuture<?> write(byte[] transaction);

  /** Gives the key's value, linearizably. */
  CompletableFuture<byte[]> read(byte[] key);
}
