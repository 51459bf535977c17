package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The jar agrees with the manual. Another test compares the manual with the C++ headers. */
public class ManualTest extends World {
  private static String textOf(String file) throws IOException {
    return new String(Files.readAllBytes(Paths.get(file)), UTF_8);
  }

  /** The names in the first column of that section of the API's page. */
  private static List<String> listed(String heading) throws IOException {
    String section = textOf("docs/reference/api.md").split("\n## " + heading + "\n")[1];
    List<String> names = new ArrayList<>();
    for (String line : section.split("\n## ")[0].split("\n")) {
      String first = line.startsWith("| ") ? line.split("\\|")[1] : "";
      for (Matcher name = Pattern.compile("`(\\w+)`").matcher(first); name.find(); ) {
        names.add(name.group(1));
      }
    }
    assertFalse(names.isEmpty());
    return names;
  }

  @Test
  public void eachErrorCodeHasItsConstant() throws Exception {
    assertEquals(
        listed("Errors").stream().map(name -> name.substring(1).toUpperCase()).collect(toList()),
        Arrays.stream(ErrorCode.values()).map(c -> c.name().replace("_", "")).collect(toList()));
  }

  /** An unknown name that sorts last lets each start fail, and is named when no other one is. */
  private static void knowsOrTakesAnotherType(String name, Executable start) {
    String said = assertThrows(VarveException.class, start).getMessage();
    assertTrue(said.contains("no option ~") || said.contains(name + " takes"), said);
  }

  @Test
  public void eachOptionHasItsName() throws Exception {
    String table = textOf("docs/reference/configuration.md").split("\n## Keys\n")[1];
    Pattern option = Pattern.compile("`(engine|service|replica|node|client)\\.([\\w.]+)`");
    int count = 0;
    for (String line : table.split("\n")) {
      String names = line.startsWith("| ") ? line.split("\\|")[2] : "";
      for (Matcher name = option.matcher(names); name.find(); count++) {
        String field = name.group(2);
        if (name.group(1).equals("client")) {
          knowsOrTakesAnotherType(field, Client.builder("").option("~", 0).option(field, 0)::open);
        } else {
          String prefix = name.group(1).matches("replica|node") ? name.group(1) + "." : "";
          Replica.Builder builder = file().option("~", 0).option(prefix + field, 0);
          knowsOrTakesAnotherType(field, () -> builder.start(new Notes()));
        }
      }
    }
    assertTrue(count > 0);
  }

  @Test
  public void thePageShowsTheExampleAsItIs() throws Exception {
    String page = textOf("docs/programming/java.md");
    for (String name : Arrays.asList("Scheduler", "AddJob", "Alone", "SchedulerCheck")) {
      String code = textOf("java/example/src/main/java/" + name + ".java");
      assertTrue(page.contains("```java\n" + code + "```\n"), name);
    }
    String version =
        textOf("include/varve/version.h").split("#define VARVE_VERSION \"")[1].split("\"")[0];
    expect("<version>" + version + "</version>", page);
    expect("\n  <version>" + version + "</version>", textOf("java/pom.xml"));
    Class.forName("SchedulerCheck").getMethod("main", String[].class).invoke(null, (Object) null);
  }
}
