package varve.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import varve.PersistentMap;
import varve.Replica;
import varve.Reply;
import varve.StateMachine;
import varve.View;

/**
 * An account for each writer. A transaction is a writer and its next number. It earns one point in
 * version 1, and ten in version 2. The upgrade counts itself in each account.
 */
public final class Ledger implements StateMachine {
  static final String BEGINS = "The ledger begins";

  // The fields of an account.
  static final int LAST = 0;
  static final int POINTS = 1;
  static final int OUT_OF_ORDER = 2;
  static final int UPGRADES = 3;
  private static final long[] NEW = new long[4];

  private final PersistentMap<Integer, long[]> accounts = new PersistentMap<>();
  private final int newest;
  private int version;
  private long checksum;

  private Ledger(int newest) {
    this.newest = newest;
  }

  /** Arguments: the newest version, the transactions between two images, and the host's file. */
  public static void main(String[] args) throws Exception {
    System.out.println(BEGINS);
    Path file = Paths.get(args[2]);
    String pid = Files.readSymbolicLink(Paths.get("/proc/self")).toString();
    Files.write(file.resolveSibling("pid"), pid.getBytes(UTF_8));
    Replica.builder(file)
        .option("checkpoint_transactions", Long.parseLong(args[1]))
        .option("extra_transactions_kept", Long.parseLong(args[1]))
        .start(new Ledger(Integer.parseInt(args[0])))
        .await();
  }

  static long[] accountOf(ByteBuffer bytes) {
    long[] account = NEW.clone();
    bytes.asLongBuffer().get(account);
    return account;
  }

  private static byte[] bytesOf(int writer, long[] account) {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * account.length + Integer.BYTES);
    Arrays.stream(account).forEach(bytes::putLong);
    return bytes.putInt(writer).array();
  }

  private void put(int writer, long[] account) {
    long[] before = accounts.put(writer, account);
    checksum += Arrays.hashCode(account) - (long) Arrays.hashCode(before);
  }

  @Override
  public void validate(ByteBuffer transaction) {
    if (transaction.remaining() != Integer.BYTES + Long.BYTES) {
      throw new IllegalArgumentException("expected a writer and a number");
    }
  }

  @Override
  public Reply apply(long txid, ByteBuffer transaction) {
    int writer = transaction.getInt();
    long number = transaction.getLong();
    long[] account = accounts.getOrDefault(writer, NEW).clone();
    int points = version == 1 ? 1 : 10;
    account[OUT_OF_ORDER] += number == account[LAST] + 1 ? 0 : 1;
    account[LAST] = number;
    account[POINTS] += points;
    put(writer, account);
    return Reply.of(points, Long.toString(number));
  }

  @Override
  public Iterable<byte[]> save() {
    return accounts.records(Ledger::bytesOf);
  }

  @Override
  public void reset() {
    accounts.clear();
    checksum = 0;
  }

  @Override
  public void load(ByteBuffer record) {
    put(record.getInt(Long.BYTES * NEW.length), accountOf(record));
  }

  @Override
  public View view() {
    PersistentMap<Integer, long[]> frozen = accounts.freeze();
    return writer -> Reply.of(0, bytesOf(0, frozen.getOrDefault(writer.getInt(), NEW)));
  }

  @Override
  public int newestVersion() {
    return newest;
  }

  @Override
  public void useVersion(int version) {
    this.version = version;
  }

  @Override
  public void upgrade(int to) {
    accounts.forEach(
        (writer, before) -> {
          long[] account = before.clone();
          account[UPGRADES]++;
          put(writer, account);
        });
  }

  @Override
  public long checksum() {
    return checksum;
  }
}
