package varve;

/** How a record and its key come to a reader. The order is that of varve/record_page.h. */
public enum RecordForm {
  /** The record is its stored bytes, with all secrets. The key is a text such as "17" or "7/2". */
  BYTES,
  /** Both are JSON in UTF-8. The fields that a schema marks as secret are hidden. */
  JSON,
  /** The same with the secret fields. */
  JSON_WITH_SECRETS
}
