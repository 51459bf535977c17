package varve;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import varve.internal.FieldReader;

/**
 * Whole transactions from a {@link ChangeReader}. Apply a batch and store its cursor in one step.
 * Then each change takes effect exactly once.
 *
 * @param txid the reader has each change up to here
 * @param startsOver a new copy begins: first forget all records
 * @param isExact after this batch the reader has exactly the records of the state at that txid
 * @param cursor for {@link ChangeReader.Builder#cursor}
 * @param transactions in the order of the log
 */
public record ChangeBatch(
    long txid, boolean startsOver, boolean isExact, String cursor, List<Transaction> transactions) {
  // The items of library/wire/state_wire.cc.
  private static final int COPY = 1;
  private static final int ERASE = 3;

  /**
   * The changes of one transaction. Each key appears at most once.
   *
   * @param isCopy a page of the first copy, which has neither a time nor a submitter
   */
  public record Transaction(
      long txid, boolean isCopy, Instant time, String submitter, List<Change> changes) {}

  /**
   * One change.
   *
   * @param key as in a {@link RecordPage}
   * @param record the new record; after an erase, the record that the map had
   */
  public record Change(String map, String key, byte[] record, boolean isErased) {}

  static ChangeBatch of(FieldReader in) {
    ChangeBatch batch =
        new ChangeBatch(in.number(), in.flag(), in.flag(), in.text(), new ArrayList<>());
    while (in.hasMore()) {
      int item = in.integer();
      if (item <= COPY) {
        long txid = in.number();
        Instant time = Instant.EPOCH.plus(in.number(), ChronoUnit.MICROS);
        batch.transactions.add(
            new Transaction(txid, item == COPY, time, in.text(), new ArrayList<>()));
      } else {
        Change change = new Change(in.text(), in.text(), in.bytes(), item == ERASE);
        batch.transactions.getLast().changes.add(change);
      }
    }
    return batch;
  }
}
