package varve.hadoop;

import org.apache.hadoop.yarn.event.Dispatcher;
import org.apache.hadoop.yarn.event.Event;
import org.apache.hadoop.yarn.event.EventHandler;

/** Stands for the ResourceManager's dispatcher. */
@SuppressWarnings("rawtypes")
public interface Notices extends Dispatcher, EventHandler<Event> {
  @Override
  default EventHandler<Event> getEventHandler() {
    return this;
  }

  @Override
  default void register(Class<? extends Enum> type, EventHandler handler) {}
}
