// The answers whose cost must not follow the number of repositories.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "http/testing/access_world.h"

namespace quorate::http {
namespace {

class LongListsTest : public AccessTest {
 protected:
  nlohmann::json Fetch(const std::string& token, const std::string& path) {
    return nlohmann::json::parse(As(token, "GET", "/api/v1/" + path).substr(4));
  }
  nlohmann::json FetchPages(const std::string& token, const std::string& path, const char* list) {
    nlohmann::json all;
    for (nlohmann::json next = 0; !next.is_null();) {
      const nlohmann::json page = Fetch(token, path + "?limit=1&after=" + next.dump());
      EXPECT_LE(page.at(list).size(), 1U);
      for (const nlohmann::json& item : page.at(list)) {
        all.push_back(item);
      }
      next = page.at("next");
    }
    return all;
  }
};

TEST_F(LongListsTest, ThePagesHaveWhatTheCallerMaySee) {
  ASSERT_TRUE(world_.Create("z"));
  Grant("bob", "read", "z");
  for (const std::string& token : {ann_, bob_}) {
    EXPECT_EQ(FetchPages(token, "repositories", "repositories"),
              Fetch(token, "repositories").at("repositories"));
  }
  EXPECT_EQ(Fetch(bob_, "repositories?limit=1&after=2").at("next"), 4) << "3 is secret";
  EXPECT_EQ(Fetch(ann_, "repositories?limit=1").at("repositories").size(), 1U);
  EXPECT_EQ(FetchPages(ann_, "cluster", "partitions").size(), 4U);
  EXPECT_EQ(Fetch(ann_, "cluster?summary=true").at("partitions").size(), 4U);
}

TEST_F(LongListsTest, WrongParametersAreRefused) {
  for (const std::string path : {"cluster?limit=0&after=0", "cluster?limit=10001&after=0",
                                 "cluster?after=x", "cluster?summary=yes", "cluster?mirrors=0",
                                 "cluster?summary=true&after=1", "repositories?after=-1"}) {
    EXPECT_THAT(As(ann_, "GET", "/api/v1/" + path), testing::StartsWith("400")) << path;
  }
}

}  // namespace
}  // namespace quorate::http
