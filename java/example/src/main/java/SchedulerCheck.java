import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toList;

import java.util.stream.Stream;
import varve.StateMachines;

public final class SchedulerCheck {
  public static void main(String[] args) {
    Stream<String> story = Stream.of("add a", "add b", "take a w1", "take a w2", "finish b");
    StateMachines.check(
        Scheduler::new, story.map(t -> t.getBytes(UTF_8)).collect(toList()), "a".getBytes(UTF_8));
  }
}
