package varve;

/** One call at the leader: see {@link MapState#onCall}. */
public final class Call {
  private final String caller;
  private final Leadership leadership;

  Call(String caller, Leadership leadership) {
    this.caller = caller;
    this.leadership = leadership;
  }

  /** The name in the caller's certificate; empty without TLS. */
  public String caller() {
    return caller;
  }

  /** The call may submit through it, and wait for the result. */
  public Leadership leadership() {
    return leadership;
  }
}
