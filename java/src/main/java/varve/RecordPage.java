package varve;

import java.util.ArrayList;
import java.util.List;
import varve.internal.FieldReader;

/**
 * A page of a map. Two pages may show different states; a {@link ChangeReader} makes an exact copy.
 *
 * @param txid of the state that has answered
 * @param records in the order of their keys
 * @param next for {@link Client#records}; empty at the end of the map
 */
public record RecordPage(long txid, List<Entry> records, String next) {
  /**
   * One record.
   *
   * @param key a key of your own codec is in hexadecimal digits
   * @param record you may keep the array
   */
  public record Entry(String key, byte[] record) {}

  static RecordPage of(Answer answer) {
    FieldReader in = new FieldReader(answer.reply().data());
    String next = in.text();
    List<Entry> records = new ArrayList<>();
    while (in.hasMore()) {
      records.add(new Entry(in.text(), in.bytes()));
    }
    return new RecordPage(answer.txid(), records, next);
  }
}
