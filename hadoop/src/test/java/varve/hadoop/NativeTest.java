package varve.hadoop;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hadoop.conf.Configuration;
import org.junit.Rule;
import org.junit.Test;
import varve.hadoop.Operation.Kind;

/** The native library, without the Java code that protects it. */
public class NativeTest {
  @Rule public final World world = new World();

  @Test
  public void aCutOperationIsRefusedAndAFlippedByteDoesNoHarm() throws Exception {
    NativeJournal journal = follow(world.file());
    long reign = journal.ask(NativeJournal::lead);
    byte[] whole =
        new Operation(Kind.STORE_APPLICATION)
            .id(Samples.id(1))
            .application(Samples.application(Samples.id(1)).getProto())
            .toBytes();
    assertTrue(takes(journal, reign, whole));
    for (int i = 0; i < whole.length; i++) {
      assertFalse(takes(journal, reign, Arrays.copyOf(whole, i)));
      byte[] flipped = whole.clone();
      flipped[i] ^= 0xff;
      takes(journal, reign, flipped);
    }
    journal.close();
    assertTrue(
        assertThrows(VarveException.class, () -> journal.ask(NativeJournal::lead)).is("closed"));
  }

  @Test
  public void anOperationOfAnEarlierReignIsRefused() throws Exception {
    NativeJournal journal = follow(world.file());
    long first = journal.ask(NativeJournal::lead);
    journal.run(handle -> NativeJournal.stepDown(handle, first));
    assertTrue(journal.ask(NativeJournal::lead) > first);
    assertTrue(takes(journal, first, new Operation(Kind.DELETE_STORE).toBytes()));
    Wait.until(
        "it is refused",
        () ->
            new String(journal.ask(NativeJournal::events), UTF_8).contains("not saved: the term"));
  }

  @Test
  public void aJvmThatStandsStillLosesItsLease() throws Exception {
    Configuration site = world.startNodes(world.site());
    site.setInt(Settings.PREFIX + "jvm-pause-max-ms.rm1", 500);
    NativeJournal still = follow(Site.of(site, "rm1"));
    still.ask(NativeJournal::lead); // and nobody takes its events
    Journal other = world.own(new Journal(new Settings(Site.of(site, "rm2"))));
    other.follow();
    Wait.until("the other one leads", () -> other.reign() != null);
  }

  /** With this lease the writer's own next audit is far away. */
  @Test
  public void afterABreakThatNoCallHasNoticedAWriterAuditsBeforeItAcknowledges() throws Exception {
    Configuration conf = world.zk();
    conf.setInt(Settings.PREFIX + "lease-ms", 300_000);
    StoreService stores = world.own(new StoreService(conf));
    NativeJournal journal =
        world.own(new NativeJournal(Settings.ofCommand(conf, world.newFolder().toPath())));
    AtomicLong breaks = new AtomicLong();
    AtomicLong audits = new AtomicLong();
    Callable<Void> serve =
        () -> {
          while (true) {
            FieldReader in = new FieldReader(journal.askUntilFreed(NativeJournal::storeCalls));
            while (in.hasMore()) {
              long number = in.number();
              byte[] request = in.bytes();
              audits.addAndGet(new String(request, UTF_8).contains("VERSION") ? 1 : 0);
              stores.start(request, done -> journal.answerStoreCall(number, with(breaks, done)));
            }
          }
        };
    Journal.daemons("stores").newThread(new FutureTask<>(serve)).start();
    journal.run(NativeJournal::follow);
    long reign = journal.ask(NativeJournal::lead);
    save(journal, reign);
    audits.set(0);
    save(journal, reign);
    assertEquals(0, audits.get());
    breaks.incrementAndGet();
    save(journal, reign);
    assertTrue(audits.get() > 0);
  }

  private static byte[] with(AtomicLong breaks, byte[] answer) {
    ByteBuffer.wrap(answer).order(LITTLE_ENDIAN).putLong(answer.length - Long.BYTES, breaks.get());
    return answer;
  }

  private static void save(NativeJournal journal, long reign) throws Exception {
    long number = 0x6465766173L; // its bytes read "saved"
    byte[] operation = new Operation(Kind.DELETE_STORE).toBytes();
    journal.run(handle -> NativeJournal.submit(handle, reign, number, operation));
    Wait.until(
        "it is answered",
        () -> new String(journal.ask(NativeJournal::events), UTF_8).contains("saved\0"));
  }

  private NativeJournal follow(Configuration conf) throws IOException {
    Settings settings = new Settings(conf);
    NativeJournal journal = world.own(new NativeJournal(settings));
    if (settings.isQuorum()) {
      journal.run(NativeJournal::format);
    }
    journal.run(NativeJournal::follow);
    return journal;
  }

  private static boolean takes(NativeJournal journal, long reign, byte[] operation) {
    try {
      journal.run(handle -> NativeJournal.submit(handle, reign, 1, operation));
      return true;
    } catch (VarveException e) {
      assertTrue(e.getMessage(), e.is("invalid_argument"));
      return false;
    }
  }
}
