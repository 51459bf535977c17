package varve.hadoop;

import java.util.Locale;
import varve.ErrorCode;

/** An error of Varve. Its code is a name from varve/error.h, such as "no_space". */
public final class VarveException extends varve.VarveException {
  private static final long serialVersionUID = 2;

  VarveException(String code, String text) {
    super(ErrorCode.valueOf(code.toUpperCase(Locale.ROOT)), text, null);
  }

  VarveException(FieldReader fields) {
    super(fields);
  }

  /** The native library calls this constructor. */
  VarveException(byte[] fields) {
    this(new FieldReader(fields));
  }

  String code() {
    return errorCode().name().toLowerCase(Locale.ROOT);
  }

  public boolean is(String wantedCode) {
    return code().equals(wantedCode);
  }
}
