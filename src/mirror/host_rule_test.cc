#include "mirror/host_rule.h"

#include <gtest/gtest.h>

#include "env/testing/manual_env.h"

namespace quorate::mirror {
namespace {

// Nothing here connects, or asks DNS.
struct HostRuleTest : ::testing::Test {
  env::ManualEnv clock;
  env::WallClock wall{clock};
  access::AccessTable table{clock, wall};
  std::vector<std::string> addresses = {"127.0.0.1:443"};
  HostOptions options{.resolve = [this](const std::string& /*host*/) { return addresses; }};
  access::Mirror mirror{.url = "https://old.example/a", .calls_any_host = true};
  HostRule rule{options, table, mirror};
};

TEST_F(HostRuleTest, GitGetsOnlyAddressesOfOtherMachines) {
  EXPECT_FALSE(rule.ForGit(0));
  addresses = {"old.example:443"};
  EXPECT_FALSE(rule.ForGit(0));
  addresses = {"127.0.0.1:443", "203.0.113.77:443", "[2001:db8::77]:443"};
  EXPECT_EQ(rule.ForGit(0)->remote.resolved_address, "203.0.113.77");
  EXPECT_EQ(rule.ForGit(1)->remote.resolved_address, "2001:db8::77");
}

TEST_F(HostRuleTest, TheListOpensThisMachineForItsPortOnly) {
  options.allowed = {"old.example:22"};
  EXPECT_FALSE(rule.ForGit(0));
  EXPECT_FALSE(rule.ForRequests({"old.example", 443})->may_connect("127.0.0.1"));
  mirror.url = "git@old.example:a";
  EXPECT_TRUE(rule.ForGit(0));
}

TEST_F(HostRuleTest, TheMirrorOfAUserCallsOnlyListedHostsAlsoThroughAProxy) {
  mirror.calls_any_host = false;
  options.proxy.url = "http://proxy.example";
  EXPECT_FALSE(rule.ForGit(0));
  options.allowed = {"old.example"};
  EXPECT_EQ(rule.ForGit(0)->proxy, "http://proxy.example");
  EXPECT_EQ(rule.ForRequests({"old.example", 443})->proxy, "http://proxy.example");
  EXPECT_FALSE(rule.ForRequests({"files.example", 443}));
}

}  // namespace

}  // namespace quorate::mirror
