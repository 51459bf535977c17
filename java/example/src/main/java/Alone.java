import static java.nio.charset.StandardCharsets.UTF_8;

import varve.Replica;
import varve.Reply;

public final class Alone {
  public static void main(String[] args) throws Exception {
    try (Replica replica =
        Replica.builder("file://" + args[0] + "/journal")
            .option("checkpoint_transactions", 100_000)
            .listener((self, leadership) -> System.err.println("leading in " + leadership))
            .start(new Scheduler())) {
      Reply added = replica.submit("add backup".getBytes(UTF_8)).get().reply();
      Reply state = replica.query("backup".getBytes(UTF_8)).get().reply();
      System.out.println((added.code() == 0 ? "added" : added.text()) + "; " + state.text());
    }
  }
}
