package varve.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Map;
import varve.Codec;
import varve.MapState;
import varve.Replica;
import varve.Reply;

/**
 * An account for each writer. A transaction is a writer and its next number. It earns one point in
 * version 1, and ten in version 2. The upgrade counts itself in each account.
 */
public final class Ledger extends MapState {
  static final String BEGINS = "The ledger begins";

  // The fields of an account.
  static final int LAST = 0;
  static final int POINTS = 1;
  static final int OUT_OF_ORDER = 2;
  static final int UPGRADES = 3;
  private static final long[] NEW = new long[4];

  private final Map<Integer, long[]> accounts =
      map("accounts", Codec.INTEGER, Codec.of(Ledger::bytesOf, Ledger::accountOf));
  private final int newest;

  private Ledger(int newest) {
    this.newest = newest;
  }

  /** Arguments: the newest version, the transactions between two images, and the host's file. */
  public static void main(String[] args) throws Exception {
    System.out.println(BEGINS);
    Path file = Paths.get(args[2]);
    Replica.builder(file)
        .option("checkpoint_transactions", Long.parseLong(args[1]))
        .option("extra_transactions_kept", Long.parseLong(args[1]))
        .start(new Ledger(Integer.parseInt(args[0])))
        .awaitCloseOrFailure();
  }

  static long[] accountOf(byte[] bytes) {
    long[] account = NEW.clone();
    ByteBuffer.wrap(bytes).asLongBuffer().get(account);
    return account;
  }

  private static byte[] bytesOf(long[] account) {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * account.length);
    Arrays.stream(account).forEach(bytes::putLong);
    return bytes.array();
  }

  @Override
  protected void validate(byte[] transaction) {
    if (transaction.length != Integer.BYTES + Long.BYTES) {
      throw new IllegalArgumentException("expected a writer and a number");
    }
  }

  @Override
  protected Reply apply(long txid, byte[] transaction) {
    ByteBuffer fields = ByteBuffer.wrap(transaction);
    long[] account = accounts.computeIfAbsent(fields.getInt(), writer -> NEW.clone());
    long number = fields.getLong();
    int points = version() == 1 ? 1 : 10;
    account[OUT_OF_ORDER] += number == account[LAST] + 1 ? 0 : 1;
    account[LAST] = number;
    account[POINTS] += points;
    return Reply.of(points, Long.toString(number));
  }

  @Override
  protected Reply query(byte[] writer) {
    return Reply.of(0, bytesOf(accounts.getOrDefault(ByteBuffer.wrap(writer).getInt(), NEW)));
  }

  @Override
  public int newestVersion() {
    return newest;
  }

  @Override
  protected void upgradeTo(int version) {
    accounts.values().forEach(account -> account[UPGRADES]++);
  }
}
