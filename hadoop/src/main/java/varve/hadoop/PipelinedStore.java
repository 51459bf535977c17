package varve.hadoop;

import java.util.EnumSet;
import java.util.Set;
import org.apache.hadoop.thirdparty.com.google.common.util.concurrent.SettableFuture;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.event.Dispatcher;
import org.apache.hadoop.yarn.event.Event;
import org.apache.hadoop.yarn.event.EventHandler;
import org.apache.hadoop.yarn.exceptions.YarnException;
import org.apache.hadoop.yarn.exceptions.YarnRuntimeException;
import org.apache.hadoop.yarn.server.resourcemanager.RMFatalEvent;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStoreEvent;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStoreEventType;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateUpdateAppEvent;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.StoreFencedException;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppEvent;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppEventType;

/**
 * An RMStateStore with many operations in flight.
 *
 * <p>For each event YARN takes a lock, calls a method that saves, and then tells the application.
 * Here YARN's code runs unchanged, but its operation and its notice are only written down. The
 * operation is submitted when the lock is free, and the notice is sent when the operation is
 * durable. One thread handles the events of applications, and the journal keeps their order. A
 * caller that YARN lets wait, as for a token, waits here too.
 */
abstract class PipelinedStore extends RMStateStore {
  private static final Set<RMStateStoreEventType> OF_DISPATCHER =
      EnumSet.of(
          RMStateStoreEventType.STORE_APP,
          RMStateStoreEventType.UPDATE_APP,
          RMStateStoreEventType.REMOVE_APP,
          RMStateStoreEventType.STORE_APP_ATTEMPT,
          RMStateStoreEventType.UPDATE_APP_ATTEMPT,
          RMStateStoreEventType.REMOVE_APP_ATTEMPT);

  /** What YARN's code did for one event. */
  private static final class Step {
    byte[] operation;
    Event<?> notice;
  }

  private final ThreadLocal<Step> currentStep = new ThreadLocal<>();
  private volatile Dispatcher rmEvents;

  abstract Reign reign();

  abstract VarveMetrics metrics();

  /** The store has failed. Running `tellYarn` sends YARN's RMFatalEvent. */
  abstract void onFailure(String why, Runnable tellYarn);

  abstract boolean isOfSingleManager();

  /** Outside of an event it returns when the operation is durable. */
  final void save(Operation operation) throws VarveException {
    Step step = currentStep.get();
    if (step == null) {
      reign().save(operation.toBytes());
    } else {
      step.operation = operation.toBytes();
    }
  }

  final void fail(VarveException error) {
    if (isInState(STATE.STOPPED)) {
      return;
    }
    Exception cause = error;
    if (error.is("fenced") || error.is("not_active")) {
      cause = new StoreFencedException();
      cause.initCause(error);
    }
    notifyStoreOperationFailed(cause);
  }

  @Override
  @SuppressWarnings("rawtypes")
  public void setRMDispatcher(Dispatcher dispatcher) {
    rmEvents = dispatcher;
    super.setRMDispatcher(
        new Dispatcher() {
          @Override
          public EventHandler<Event> getEventHandler() {
            return PipelinedStore.this::intercept;
          }

          @Override
          public void register(Class<? extends Enum> type, EventHandler handler) {
            dispatcher.register(type, handler);
          }
        });
  }

  @Override
  protected void handleStoreEvent(RMStateStoreEvent event) {
    Step step = prepare(event);
    if (step.operation == null) {
      return;
    }
    if (OF_DISPATCHER.contains(event.getType())) {
      reign().submit(step.operation, (reply, error) -> finish(event, step.notice, error));
      return;
    }
    VarveException error = saveAndFinish(event, step);
    // Until the process has ended, the caller could hand out a token that is not saved.
    if (error != null && isOfSingleManager()) {
      throw new YarnRuntimeException(error);
    }
  }

  @Override
  public void updateApplicationStateSynchronously(
      ApplicationStateData application, boolean notifyApp, SettableFuture<Object> result) {
    RMStateStoreEvent event = new RMStateUpdateAppEvent(application, notifyApp);
    Step step = prepare(event);
    Exception error =
        step.operation == null ? new StoreFencedException() : saveAndFinish(event, step);
    if (result != null && error == null) {
      result.set(null);
    } else if (result != null) {
      result.setException(new YarnException("updating the application failed", error));
    }
  }

  private Step prepare(RMStateStoreEvent event) {
    Step step = new Step();
    currentStep.set(step);
    try {
      super.handleStoreEvent(event);
    } finally {
      currentStep.remove();
    }
    return step;
  }

  private void intercept(Event<?> event) {
    Step step = currentStep.get();
    if (event instanceof RMFatalEvent) {
      onFailure(((RMFatalEvent) event).getExplanation(), () -> send(event));
    } else if (step != null && step.operation != null) {
      step.notice = event;
    } else {
      send(event);
    }
  }

  private VarveException saveAndFinish(RMStateStoreEvent event, Step step) {
    VarveException error = null;
    try {
      reign().save(step.operation);
    } catch (VarveException e) {
      error = e;
    }
    finish(event, step.notice, error);
    return error;
  }

  private void finish(RMStateStoreEvent event, Event<?> notice, VarveException error) {
    if (error == null) {
      if (notice != null && !isFencedState()) {
        send(notice);
      }
    } else if (event.getType() == RMStateStoreEventType.STORE_APP
        && (error.is("no_space") || error.is("too_large"))) {
      ApplicationId id = ((RMAppEvent) notice).getApplicationId();
      LOG.error("{} is refused: {}", id, error.getMessage());
      metrics().refused.incr();
      send(new RMAppEvent(id, RMAppEventType.APP_SAVE_FAILED, error.getMessage()));
    } else if (event.getType() == RMStateStoreEventType.REMOVE_APP && error.is("no_space")) {
      // A refused application counts as completed, and so makes YARN remove an old one.
      LOG.warn("An old application stays until the next recovery: {}", error.getMessage());
    } else {
      fail(error);
    }
  }

  private void send(Event<?> event) {
    rmEvents.getEventHandler().handle(event);
  }
}
