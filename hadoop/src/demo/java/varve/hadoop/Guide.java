package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Scanner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;

/**
 * The XML of docs/operating/hadoop.md. The tests and the demo run what an administrator would copy.
 */
final class Guide {
  private Guide() {}

  /** The keys under these headings. A later one replaces an earlier one. */
  static Configuration keys(String... headings) {
    Configuration keys = new Configuration(false);
    for (String heading : headings) {
      String xml = "<configuration>" + blockUnder(heading) + "</configuration>";
      Configuration block = new Configuration(false);
      block.addResource(new ByteArrayInputStream(xml.getBytes(UTF_8)), heading);
      block.forEach(entry -> keys.set(entry.getKey(), entry.getValue()));
    }
    return keys;
  }

  private static String blockUnder(String heading) {
    InputStream file = Guide.class.getResourceAsStream("/hadoop.md");
    try (Scanner text = new Scanner(file, UTF_8.name())) {
      for (String section : text.useDelimiter("\\A").next().split("\n#+ ")) {
        Matcher block = Pattern.compile("```xml\n(.*?)```", Pattern.DOTALL).matcher(section);
        if (section.startsWith(heading + "\n") && block.find()) {
          return block.group(1);
        }
      }
    }
    throw new IllegalArgumentException("hadoop.md has no XML under the heading " + heading);
  }
}
