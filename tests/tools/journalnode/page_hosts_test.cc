#include "base/http/page_hosts.h"

#include <gtest/gtest.h>

namespace varve {
namespace {

TEST(PageHosts, allow_addresses_and_this_machine) {
  const PageHosts hosts;
  for (const char* host : {"127.0.0.1", "127.0.0.1:8480", "10.1.2.3:8480", "[::1]", "[::1]:8480",
                           "localhost", "LocalHost:8480", "a.localhost:1", "localhost."})
    EXPECT_TRUE(hosts.allow(host)) << host;
}

TEST(PageHosts, allow_the_names_that_were_given_and_no_others) {
  const PageHosts hosts({"j1.Example.com", "grafana"});
  for (const char* host :
       {"j1.example.com", "J1.EXAMPLE.COM:8480", "j1.example.com.", "grafana:80"})
    EXPECT_TRUE(hosts.allow(host)) << host;
  for (const char* host :
       {"example.com", "x.j1.example.com", "j1.example.com.evil.org", "evil.org:8480",
        "localhost.evil.org", "notlocalhost", "127.0.0.1.evil.org", "", ":8480", ".", "*", "*:8480",
        "a b", "j1.example.com@evil.org", "1.2.3"})
    EXPECT_FALSE(hosts.allow(host)) << host;
}

}  // namespace
}  // namespace varve
