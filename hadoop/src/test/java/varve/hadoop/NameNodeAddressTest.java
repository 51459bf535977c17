package varve.hadoop;

import static org.junit.Assert.assertNull;
import static org.junit.Assume.assumeFalse;

import java.io.File;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;

/** An address may need none of Hadoop's files. */
public class NameNodeAddressTest {
  @Rule public final TemporaryFolder folder = new TemporaryFolder();

  @Test
  public void aFileThatThisUserCannotReadIsLeftOut() throws Exception {
    File file = folder.newFile("core-site.xml");
    file.setReadable(false, false);
    assumeFalse("root reads every file", file.canRead());
    assertNull(NameNodeAddress.filesIn(file.getParent()).get("fs.defaultFS"));
  }
}
