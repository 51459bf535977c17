import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import varve.Codec;
import varve.MapState;
import varve.Replica;
import varve.Reply;
import varve.Timers;
import varve.VarveException;

/** The same as till.cc, without the history. A transaction is "ACCOUNT AMOUNT". */
public final class Till extends MapState {
  private static final Duration TICK = Duration.ofMillis(200);

  private final boolean hasFlaw;
  private final Map<String, Long> accounts = map("accounts", Codec.STRING, Codec.LONG);
  private final Map<String, Long> ticks = map("ticks", Codec.STRING, Codec.LONG);
  private final Timers timers = timers("clock", this::tick);

  private Till(boolean hasFlaw) {
    this.hasFlaw = hasFlaw;
  }

  @Override
  protected Reply apply(long txid, byte[] deposit) {
    String[] words = new String(deposit, UTF_8).split(" ");
    long amount = Long.parseLong(words[1]);
    if (timers.size() == 0) {
      timers.setLease("tick", TICK);
    }
    long balance = accounts.merge(words[0], amount, Long::sum);
    if (amount % 2 != 0) {
      meetFlaw();
    }
    return Reply.of(0, Long.toString(balance));
  }

  @Override
  protected Reply query(byte[] question) {
    StringBuilder text = new StringBuilder();
    (new String(question, UTF_8).equals("ticks") ? ticks : accounts)
        .forEach((key, value) -> text.append(key).append(' ').append(value).append('\n'));
    return Reply.of(0, text.toString());
  }

  private void meetFlaw() {
    if (hasFlaw) {
      throw new IllegalStateException("fork: Cannot allocate memory");
    }
  }

  private void tick(String key) {
    long time = ChronoUnit.MICROS.between(Instant.EPOCH, transactionTime());
    accounts.put(key, time);
    ticks.put(Long.toString(time), time);
    timers.setLease(key, TICK);
    meetFlaw();
  }

  /** Arguments: serve CONFIGURATION flawed|fixed */
  public static void main(String[] args) throws Exception {
    Till till = new Till(args[2].equals("flawed"));
    Replica replica = Replica.builder(Path.of(args[1])).option("build", args[2]).start(till);
    Runnable stop =
        () -> {
          try {
            replica.close();
          } catch (VarveException error) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
          }
          Runtime.getRuntime().halt(0); // as in C++, SIGTERM is no failure
        };
    Runtime.getRuntime().addShutdownHook(new Thread(stop));
    replica.await();
  }
}
