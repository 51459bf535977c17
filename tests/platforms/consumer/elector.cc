// Links varve::zookeeper, and asks for an elector without servers.
#include <cstdio>

#include "varve/zookeeper.h"

int main() {
  varve::Replica* none = nullptr;
  const auto elector = varve::ZooKeeperElector::start({.path = "/varve"}, *none);
  return elector ? 1 : std::puts(elector.error().text().c_str()) < 0;
}
