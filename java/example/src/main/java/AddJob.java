import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Paths;
import varve.Client;

public final class AddJob {
  public static void main(String[] args) throws Exception {
    try (Client client = Client.open(Paths.get(args[0]))) {
      client.submit(("add " + args[1]).getBytes(UTF_8)).get(); // durable and applied, once
      System.out.println(client.query(args[1].getBytes(UTF_8)).get().reply().text());
    }
  }
}
