import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Paths;
import java.time.Duration;
import varve.Answer;
import varve.Client;
import varve.PersistentMap;
import varve.Replica;
import varve.Reply;
import varve.StateMachine;
import varve.VarveException;
import varve.View;

/** The same as bank.cc, without the history. A transaction is "ACCOUNT AMOUNT" or "poison". */
public final class Bank implements StateMachine {
  private final PersistentMap<String, Long> accounts = new PersistentMap<>();
  private final int newest;
  private int version;

  private Bank(int newest) {
    this.newest = newest;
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
    add("founder 1000");
  }

  @Override
  public Reply apply(long txid, ByteBuffer transaction) {
    String text = UTF_8.decode(transaction).toString();
    if (text.equals("poison")) {
      throw new IllegalStateException("arsenic");
    }
    return Reply.of(version, Long.toString(add(text)));
  }

  @Override
  public View view() {
    PersistentMap<String, Long> frozen = accounts.freeze();
    return name -> Reply.of(0, frozen.getOrDefault(UTF_8.decode(name).toString(), 0L).toString());
  }

  @Override
  public Iterable<byte[]> save() {
    return accounts.records((name, balance) -> (name + " " + balance).getBytes(UTF_8));
  }

  @Override
  public void reset() {
    accounts.clear();
  }

  @Override
  public void load(ByteBuffer record) {
    add(UTF_8.decode(record).toString());
  }

  private long add(String deposit) {
    String[] words = deposit.split(" ");
    long balance = accounts.getOrDefault(words[0], 0L) + Long.parseLong(words[1]);
    accounts.put(words[0], balance);
    return balance;
  }

  private static void serve(String configuration, int newest) throws Exception {
    Replica replica = Replica.start(Paths.get(configuration), new Bank(newest));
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
    while (true) {
      try {
        replica.await();
        return;
      } catch (UncheckedIOException failure) {
        System.err.println(replica.status()); // throws if it is closed; else a skip may come
      }
    }
  }

  private static void beClient(String profile) throws Exception {
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    try (Client client = Client.builder(Paths.get(profile)).patience(Duration.ofHours(1)).open()) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        byte[] rest = line.substring(line.indexOf(' ') + 1).getBytes(UTF_8);
        Answer got = (line.startsWith("balance") ? client.query(rest) : client.submit(rest)).get();
        System.out.println(got.txid() + " " + got.reply().code() + " " + got.reply().text());
      }
    }
  }

  public static void main(String[] args) throws Exception {
    if (args[0].equals("serve")) {
      serve(args[1], Integer.parseInt(args[2]));
    } else {
      beClient(args[1]);
    }
  }
}
