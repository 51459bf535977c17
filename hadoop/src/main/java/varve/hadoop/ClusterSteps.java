package varve.hadoop;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Runs `cluster init`, `add`, `renew` or `revoke`, and prints the next steps for ResourceManagers.
 * The tool's own steps are for journal nodes that run as daemons.
 */
final class ClusterSteps {
  private static final String TOOL = "yarn varve.hadoop.Tool";

  private ClusterSteps() {}

  static boolean isFor(List<String> words) {
    return words.size() >= 2
        && words.get(0).equals("cluster")
        && words.get(1).matches("init|add|renew|revoke")
        && !words.contains("--help")
        && !words.contains("-h");
  }

  /** Returns the tool's exit status. */
  static int run(Settings settings, List<String> given, PrintStream out)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(given);
    boolean wantsJson = words.remove("--json");
    words.add(2, "--json");
    Path file = Files.createTempFile("varve-cluster", ".json");
    try {
      int status = NativeTool.run(settings, words, Redirect.to(file.toFile()));
      if (status == 0) {
        ObjectNode result = (ObjectNode) new ObjectMapper().readTree(file.toFile());
        print(result, steps(words.get(1), result), wantsJson, out);
      }
      return status;
    } finally {
      Files.delete(file);
    }
  }

  private static void print(ObjectNode result, List<String> steps, boolean json, PrintStream out) {
    if (json) {
      steps.forEach(result.putArray("next")::add);
      out.println(result);
      return;
    }
    texts(result, "warnings").forEach(text -> System.err.println("varve: warning: " + text));
    Instant end = Instant.ofEpochSecond(result.path("certificates_end_s").asLong());
    out.printf("# The certificates end on %s.%n", end.toString().split("T")[0]);
    steps.forEach(out::println);
  }

  private static List<String> steps(String verb, JsonNode result) {
    if (verb.equals("revoke")) { // its steps only replace files, as on a daemon's host
      return texts(result, "next").stream()
          .map(step -> step.replaceFirst("^varve", TOOL))
          .collect(Collectors.toList());
    }
    List<Path> folders =
        texts(result, "written").stream()
            .filter(file -> file.endsWith("/node.pem"))
            .map(file -> Paths.get(file).getParent())
            .collect(Collectors.toList());
    List<String> steps = new ArrayList<>();
    steps.add("# Copy the files. Replace yarn if the ResourceManager has another user:");
    folders.forEach(folder -> steps.add(copy(folder, verb.equals("renew"))));
    String hosts =
        folders.stream().map(each -> "" + each.getFileName()).collect(Collectors.joining(","));
    if (verb.equals("init")) {
      Collections.addAll(
          steps,
          "# Set the keys of \"Embedded nodes\" (operating/hadoop.md) in yarn-site.xml, with:",
          "#   " + Settings.PREFIX + "journal = " + result.path("journal").asText(),
          "#   " + Settings.PREFIX + "node.clients = " + hosts,
          "# Import the cluster's state, if it has one. Then start all ResourceManagers, which run",
          "# the nodes. Without an import, make the journal: " + TOOL + " journal format --timeout 1m",
          "# Keep authority.key secret: it can make certificates with all permissions.");
    } else if (verb.equals("add")) {
      Collections.addAll(
          steps,
          "# Add " + hosts + " to " + Settings.PREFIX + "node.clients.",
          "# Restart the ResourceManagers one after the other, and start the new ones. Then:");
      texts(result, "next").stream()
          .filter(step -> step.startsWith("varve journal add "))
          .forEach(step -> steps.add(step.replaceFirst("varve", TOOL)));
    } else {
      steps.add("# A running ResourceManager takes a new certificate within 5 seconds.");
    }
    return steps;
  }

  /** No key lies in another place on the way, and no key is overwritten. */
  private static String copy(Path folder, boolean renews) {
    String quoted = "'" + folder.toString().replace("'", "'\\''") + "'";
    if (renews) {
      // The new file has the owner, the group and the mode of the old one.
      return String.format(
          "cat %s/node.pem | ssh %s \"sudo sh -ec 'cd /etc/varve; cp -p node.pem node.pem.new;"
              + " cat >node.pem.new; test -s node.pem.new; sync node.pem.new;"
              + " mv node.pem.new node.pem'\"",
          quoted, folder.getFileName());
    }
    return String.format(
        "tar -C %s -c --owner=yarn node.pem node.key authorities.pem | ssh %s 'sudo mkdir -p"
            + " /etc/varve && sudo tar -C /etc/varve -xk'",
        quoted, folder.getFileName());
  }

  private static List<String> texts(JsonNode result, String key) {
    List<String> texts = new ArrayList<>();
    result.path(key).forEach(text -> texts.add(text.asText()));
    return texts;
  }
}
