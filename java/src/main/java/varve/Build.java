package varve;

import java.io.File;
import java.net.URISyntaxException;
import java.security.CodeSource;
import java.util.Arrays;

/** Makes the option `build`: a text that changes when the program's classes do. */
final class Build {
  private Build() {}

  /** It has the sizes and times of the jars on the class path, and of the machine's own classes. */
  static String of(StateMachine machine) {
    StringBuilder text = new StringBuilder(machine.getClass().getName());
    for (String entry : System.getProperty("java.class.path", "").split(File.pathSeparator)) {
      if (entry.endsWith(".jar")) {
        add(new File(entry), text);
      }
    }
    CodeSource source = machine.getClass().getProtectionDomain().getCodeSource();
    if (source != null && source.getLocation() != null) {
      addSource(source, machine.getClass(), text);
    }
    return text.toString();
  }

  private static void addSource(CodeSource source, Class<?> type, StringBuilder text) {
    File place;
    try {
      place = new File(source.getLocation().toURI());
    } catch (URISyntaxException | IllegalArgumentException isNoFile) {
      text.append(source.getLocation()); // such as a jar within a jar of the class path
      return;
    }
    File own = new File(place, type.getName().replace('.', '/') + ".class");
    File[] classes = own.getParentFile().listFiles((folder, name) -> name.endsWith(".class"));
    if (classes == null) {
      add(place, text);
    } else {
      Arrays.stream(classes).sorted().forEach(file -> add(file, text));
    }
  }

  private static void add(File file, StringBuilder text) {
    text.append(' ').append(file.length()).append(' ').append(file.lastModified());
  }
}
