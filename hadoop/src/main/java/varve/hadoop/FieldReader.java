package varve.hadoop;

/** The reader of varve.jar, under its name in this package. */
final class FieldReader extends varve.internal.FieldReader {
  FieldReader(byte[] bytes) {
    super(bytes);
  }
}
