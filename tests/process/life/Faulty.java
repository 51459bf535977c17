import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import varve.Leadership;
import varve.Replica;
import varve.Reply;
import varve.RoleListener;
import varve.StateMachine;
import varve.VarveException;
import varve.View;

/** The hangs of faulty.cc, with its arguments. A shutdown hook closes the replica. */
public final class Faulty implements StateMachine, RoleListener {
  private final Path folder;
  private long count;

  private Faulty(Path folder) {
    this.folder = folder;
  }

  @Override
  public void validate(ByteBuffer transaction) {
    waitWhile("validate");
  }

  @Override
  public Reply apply(long txid, ByteBuffer transaction) {
    waitWhile("hang");
    if (transaction.remaining() == 2) {
      waitWhile("poison");
    }
    count++;
    return Reply.of(0, "");
  }

  @Override
  public View view() {
    return question -> {
      waitWhile("query");
      return Reply.of(0, "");
    };
  }

  @Override
  public Iterable<byte[]> save() {
    waitWhile("freeze");
    return List.of(ByteBuffer.allocate(Long.BYTES).putLong(count).array());
  }

  @Override
  public void reset() {
    count = 0;
  }

  @Override
  public void load(ByteBuffer record) {
    waitWhile("load");
    count = record.getLong();
  }

  @Override
  public void onActive(Replica replica, Leadership leadership) {}

  @Override
  public void onStandby(VarveException why) {
    waitWhile("standby");
  }

  private void waitWhile(String fault) {
    while (Files.exists(folder.resolve(fault))) {
      LockSupport.parkNanos(50_000_000);
    }
  }

  private static void closeAndHalt(Replica replica) {
    try {
      replica.close();
    } catch (VarveException error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0); // as in C++, SIGTERM is no failure
  }

  public static void main(String[] arguments) throws Exception {
    Faulty machine = new Faulty(Path.of(arguments[1]));
    Replica.Builder builder = Replica.builder(Path.of(arguments[0])).listener(machine);
    if (arguments.length > 3) {
      builder.backup(arguments[3]);
    }
    Replica replica = builder.start(machine);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> closeAndHalt(replica)));
    replica.await();
  }
}
