package varve.hadoop;

import java.io.IOException;

/** An error of Varve. Its code is a name from varve/error.h, such as "no_space". */
public final class VarveException extends IOException {
  private static final long serialVersionUID = 1;

  private final String code;

  VarveException(String code, String text) {
    super(text);
    this.code = code;
  }

  VarveException(FieldReader fields) {
    this(fields.text(), fields.text());
  }

  /** The native library calls this constructor. */
  VarveException(byte[] fields) {
    this(new FieldReader(fields));
  }

  String code() {
    return code;
  }

  public boolean is(String wantedCode) {
    return code.equals(wantedCode);
  }
}
