/** State machines that survive crashes, with standbys that take over. */
module varve {
  requires static java.management;
  requires org.slf4j;

  exports varve;
}
