package varve.hadoop;

import java.io.IOException;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.ha.HAServiceProtocol.HAServiceState;
import org.apache.hadoop.ha.HAServiceProtocol.RequestSource;
import org.apache.hadoop.ha.HAServiceProtocol.StateChangeRequestInfo;
import org.apache.hadoop.service.AbstractService;
import org.apache.hadoop.service.Service;
import org.apache.hadoop.yarn.conf.HAUtil;
import org.apache.hadoop.yarn.server.resourcemanager.AdminService;
import org.apache.hadoop.yarn.server.resourcemanager.EmbeddedElector;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ResourceManager with its journal. The ResourceManager makes a new store after each step down,
 * while the journal lives as long as the ResourceManager does. The thread "varve-failover" changes
 * the ResourceManager's role, one change after the other.
 */
final class Host {
  private static final Logger LOG = LoggerFactory.getLogger(Host.class);
  private static final Map<ResourceManager, Host> HOSTS = new IdentityHashMap<>();

  final Journal journal;
  final QueueFiles queues;
  final OtherStores otherStores;
  private final ResourceManager rm;
  private final StateChangeRequestInfo request;
  // An Error in a change of role reaches YARN's handler of uncaught exceptions, as it does with
  // YARN's own electors. A scheduled executor would swallow it.
  private final ExecutorService roles =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          this::newFailoverThread,
          new ThreadPoolExecutor.DiscardPolicy());
  private final TakeOverWatch takeOver;

  static Host of(ResourceManager rm, Configuration conf) throws IOException {
    synchronized (HOSTS) {
      if (!HOSTS.containsKey(rm)) {
        Settings settings = new Settings(conf);
        long takeOverMaxMs = settings.takeOverMaxMs();
        NodeWatch.checkKeys(settings);
        SetUpCheck.hidePassword(conf);
        SetUpCheck setUp = new SetUpCheck(settings);
        setUp.enforce();
        Host host = new Host(rm, conf, new Journal(settings), takeOverMaxMs);
        host.journal.metrics.faults.addAll(setUp.faults);
        HOSTS.put(rm, host);
        if (HAUtil.isHAEnabled(conf)) {
          WarmUp.run(conf).forEach(failure -> LOG.debug("A step of the warm-up failed", failure));
          LocalStores.warnings(conf).forEach(LOG::warn);
        }
        host.attach();
      }
      return HOSTS.get(rm);
    }
  }

  /** For the other stores of a ResourceManager, which get only its keys. `key` has named them. */
  static Host find(Configuration conf, String key) throws IOException {
    String id = new Settings(conf).rmId;
    String address = conf.getTrimmed(Settings.PREFIX + "journal");
    synchronized (HOSTS) {
      for (Host host : HOSTS.values()) {
        Settings own = host.journal.settings;
        if (own.rmId.equals(id)
            && Objects.equals(own.conf.getTrimmed(Settings.PREFIX + "journal"), address)) {
          return host;
        }
      }
    }
    throw new IOException(key + " names Varve, which needs a ResourceManager on VarveRMStateStore");
  }

  private Host(ResourceManager rm, Configuration conf, Journal journal, long takeOverMaxMs) {
    this.rm = rm;
    this.journal = journal;
    queues = new QueueFiles(journal, this::isActive);
    otherStores = new OtherStores(conf);
    takeOver = new TakeOverWatch(journal, takeOverMaxMs);
    journal.metrics.yarnIsActive = this::isActive;
    request =
        new StateChangeRequestInfo(
            HAUtil.isAutomaticFailoverEnabled(conf)
                ? RequestSource.REQUEST_BY_ZKFC
                : RequestSource.REQUEST_BY_USER);
  }

  /**
   * Makes the ResourceManager a standby, if it still uses that store.
   *
   * <p>YARN's own way is an RMFatalEvent. In Hadoop 3.4 its handler needs the ResourceManager's
   * lock, while a change of role holds that lock and waits for the handler's thread. A store is
   * often fenced during such a change. So the event is only the last resort.
   */
  void deactivate(RMStateStore store, Runnable lastResort) {
    roles.execute(
        () -> {
          try {
            synchronized (admin()) {
              if (rm.getRMContext().getStateStore() != store || !isRunning()) {
                return;
              }
              admin().transitionToStandby(request);
            }
            EmbeddedElector elector = rm.getRMContext().getLeaderElectorService();
            if (elector != null) {
              elector.rejoinElection();
            }
          } catch (IOException | RuntimeException e) {
            LOG.error("The ResourceManager could not become a standby", e);
            lastResort.run();
          }
        });
  }

  /** The reign that the store may start in; null: there is none. */
  Reign electedReign() {
    return takeOver.reign().orElseGet(journal::reign);
  }

  /** Precondition: the state store has started. */
  Reign reignOfStore() {
    return store().reign();
  }

  private void attach() {
    rm.registerServiceListener(service -> onStateChange());
    if (journal.settings.electsByLease()) {
      rm.getRMContext().setLeaderElectorService(new LeaseElector());
      journal.whenElected(
          reign -> {
            reign.activating = true;
            roles.execute(() -> activate(reign));
            takeOver.elected(reign);
          });
    } else {
      journal.follow();
    }
  }

  private void onStateChange() {
    if (isRunning() && journal.settings.electsByLease()) {
      journal.follow(); // Not earlier: the replica could win while its ResourceManager cannot lead.
    } else if (rm.isInState(Service.STATE.STOPPED)) {
      synchronized (HOSTS) {
        HOSTS.remove(rm);
      }
      roles.shutdown();
      takeOver.close();
      try {
        journal.close();
      } catch (IOException e) {
        LOG.warn("Closing the journal failed", e);
      }
    }
  }

  private void activate(Reign reign) {
    if (reign.isOver() || !isRunning()) {
      return;
    }
    takeOver.begin(reign);
    try {
      admin().transitionToActive(request);
      reign.activating = false;
      if (!store().writes()) {
        journal.stepDown(reign, "the ResourceManager does not use this term");
      }
    } catch (IOException | RuntimeException e) {
      LOG.error("The ResourceManager was elected, but could not become active", e);
    } finally {
      takeOver.end();
      if (reign.activating) {
        journal.stepDown(reign, "the ResourceManager could not become active");
      }
    }
  }

  private Thread newFailoverThread(Runnable work) {
    Thread thread = Journal.daemons("varve-failover").newThread(work);
    takeOver.watch(thread);
    return thread;
  }

  private boolean isRunning() {
    return rm.isInState(Service.STATE.STARTED);
  }

  private boolean isActive() {
    return rm.getRMContext().getHAServiceState() == HAServiceState.ACTIVE;
  }

  private VarveRMStateStore store() {
    return (VarveRMStateStore) rm.getRMContext().getStateStore();
  }

  private AdminService admin() {
    return rm.getRMContext().getRMAdminService();
  }

  /** What the ResourceManager and its web page see of the election. */
  private static final class LeaseElector extends AbstractService implements EmbeddedElector {
    LeaseElector() {
      super("VarveLeaseElector");
    }

    @Override
    public void rejoinElection() {
      // A store gives up its reign when it is closed, and the replica stands again by itself.
    }

    @Override
    public String getZookeeperConnectionState() {
      return "Not used: Varve's journal nodes elect.";
    }
  }
}
