package varve.hadoop;

import static org.junit.Assert.assertEquals;

import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Locale;
import java.util.Map;
import org.apache.commons.io.FileUtils;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** A new jar: under a running process, and on the files of tests/golden. */
public class UpgradeTest {
  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void aStandbyNeedsItsJarNoMore() throws Exception {
    URL jar = WarmUp.class.getProtectionDomain().getCodeSource().getLocation();
    Path copy = Files.copy(Paths.get(jar.toURI()), world.newFolder().toPath().resolve("copy.jar"));
    ClassLoader withoutVarve =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.toLowerCase(Locale.ROOT).contains("varve")) {
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    ClassLoader standby =
        world.own(new URLClassLoader(new URL[] {copy.toUri().toURL()}, withoutVarve));
    Method warmUp =
        standby.loadClass(WarmUp.class.getName()).getDeclaredMethod("run", Configuration.class);
    warmUp.setAccessible(true);
    warmUp.invoke(null, new YarnConfiguration());

    Files.write(copy, new byte[1000]); // in place, as cp does it
    for (Class<?> late : new Class<?>[] {Operation.class, Operation.Kind.class, Reign.class}) {
      assertEquals(standby, standby.loadClass(late.getName()).getClassLoader());
    }
  }

  /** The same jar has put the same state into Hadoop's FileSystemRMStateStore. */
  @Test
  public void aJournalOfTheJarOf58d7281OpensWholeAndGoesOn() throws Exception {
    File golden = copyOf("58d7281/yarn");
    Map<String, Object> expected =
        recordsOf(Tool.hadoopStore(new YarnConfiguration(), "fs", "file://" + golden + "/fs"));
    assertEquals(22, expected.size());
    Configuration conf = World.journal("file://" + golden + "/journal");
    assertEquals(expected, recordsOf(conf));
    try (OpenStore open = new OpenStore(conf)) {
      assertEquals(2, open.store.getAndIncrementEpoch());
    }
    assertEquals(expected, recordsOf(conf));
  }

  @Test
  public void documentsOfAnImageAndOfTheLogAreRead() throws Exception {
    File golden = copyOf("documents");
    Configuration conf = DocumentsTest.inJournal(World.journal("file://" + golden + "/journal"));
    conf.unset(YarnConfiguration.SCHEDULER_CONFIGURATION_STORE_CLASS);
    ResourceManager rm = world.start(conf, "");
    DocumentsTest.assertHasLabelAndAttribute(rm);
  }

  private static Map<String, Object> recordsOf(Configuration conf) throws Exception {
    try (OpenStore open = new OpenStore(conf)) {
      open.store.checkVersion();
      return Migration.records(open.store.loadState());
    }
  }

  private File copyOf(String golden) throws Exception {
    File copy = world.newFolder();
    FileUtils.copyDirectory(new File("tests/golden", golden), copy);
    return copy;
  }
}
