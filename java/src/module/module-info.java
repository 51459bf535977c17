/** For Java 9 and later. It makes the module path resolve SLF4J. */
module varve {
  requires static java.management;
  requires org.slf4j;

  exports varve;
}
