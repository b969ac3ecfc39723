#include "server/config/join_addresses.h"

#include <gtest/gtest.h>

#include <map>

namespace quorate::server {
namespace {

std::optional<std::string> Find(const std::vector<std::string>& join) {
  const std::map<std::string, std::vector<std::string>> names = {
      {"a:7081", {"10.0.0.1:7081"}},
      {"b:7081", {"10.0.0.2:7081"}},
      {"hostname:7081", {"127.0.1.1:7081"}},
      {"all:7081", {"10.0.0.1:7081", "10.0.0.2:7081"}}};
  return FindOwnEntry(join, 7081, {"127.0.0.1", "10.0.0.2"}, [&names](const std::string& entry) {
    return names.contains(entry) ? names.at(entry) : std::vector{entry};
  });
}

TEST(JoinAddressesTest, ANodeFindsItselfInASharedList) {
  EXPECT_EQ(Find({"a:7081", "b:7081"}), "b:7081");
  EXPECT_EQ(Find({"a:7081", "hostname:7081"}), "hostname:7081");
  EXPECT_EQ(Find({"all:7081"}), "10.0.0.2:7081");
  EXPECT_EQ(Find({"all:7081", "b:7081"}), "b:7081") << "a name outlasts a change of address";
}

TEST(JoinAddressesTest, OtherNodesOfThisMachineAreNotIt) {
  EXPECT_EQ(Find({"a:7081", "10.0.0.2:7181", "127.0.0.1:7081", "unknown:7081"}), std::nullopt);
}

TEST(JoinAddressesTest, AnAddressResolvesToItself) {
  EXPECT_EQ(ResolveAll("[::1]:7081"), std::vector<std::string>{"[::1]:7081"});
  EXPECT_EQ(ResolveAllNow("[::1]:7081"), std::vector<std::string>{"[::1]:7081"});
  EXPECT_EQ(ResolveAll("localhost:7081"), ResolveAllNow("localhost:7081"));
}

}  // namespace

}  // namespace quorate::server
