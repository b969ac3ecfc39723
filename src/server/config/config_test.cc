#include "server/config/config.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

namespace quorate::server {
namespace {

std::string Complaint(std::string_view toml) {
  Config config;
  const Status status = ReadConfig(toml, "test.toml", config);
  return status ? "" : status.error().message();
}

// With its defaults as settings.
std::string ShippedFile() {
  std::ifstream file("packaging/quorate.toml");  // Tests run in the source folder.
  std::string text;
  for (std::string line; std::getline(file, line);) {
    EXPECT_TRUE(line.empty() || line.starts_with('#') || line.starts_with('[')) << line;
    text += line.substr(line.starts_with('#') && !line.starts_with("# ") ? 1 : 0) + "\n";
  }
  return text;
}

TEST(ConfigTest, TheShippedFileSetsNothingAndShowsEveryDefault) {
  const std::string shipped = ShippedFile();
  Config config;
  ASSERT_TRUE(ReadConfig(shipped, "quorate.toml", config));
  const Config defaults;

  for (const std::string& key : ConfigKeys()) {
    const std::string leaf = key.substr(key.find('.') + 1);
    const bool set = shipped.contains("\n" + leaf + " = ");
    // A key may be only an example, because its default depends on another key.
    const bool commented = shipped.contains("\n# " + leaf + " = ");
    EXPECT_TRUE(key == "repositories.create_on_push" ? commented : set) << key;
  }
  EXPECT_EQ(config.http, defaults.http);
  EXPECT_EQ(config.peer, defaults.peer);
  EXPECT_EQ(config.data, defaults.data);
  EXPECT_EQ(config.log_mode, defaults.log_mode);
  EXPECT_EQ(config.create_on_push, defaults.create_on_push);
  EXPECT_EQ(config.fsck, defaults.fsck);
  EXPECT_EQ(config.inline_pack_bytes, defaults.inline_pack_bytes);
  EXPECT_EQ(config.unpack_objects, defaults.unpack_objects);
  EXPECT_EQ(config.pack_bytes, defaults.pack_bytes);
  EXPECT_EQ(config.object_bytes, defaults.object_bytes);
  EXPECT_EQ(config.free_disk_bytes, defaults.free_disk_bytes);
  EXPECT_EQ(config.free_disk_files, defaults.free_disk_files);
  EXPECT_EQ(config.connections, defaults.connections);
  EXPECT_EQ(config.children, defaults.children);
  EXPECT_EQ(config.in_process_fetch_objects, defaults.in_process_fetch_objects);
  EXPECT_EQ(config.open_partitions, defaults.open_partitions);
  EXPECT_EQ(config.header_ms, defaults.header_ms);
  EXPECT_EQ(config.idle_ms, defaults.idle_ms);
  EXPECT_EQ(config.body_ms, defaults.body_ms);
  EXPECT_EQ(config.slow_client_ms, defaults.slow_client_ms);
  EXPECT_EQ(config.drain_ms, defaults.drain_ms);
  EXPECT_EQ(config.advertisement_bytes, defaults.advertisement_bytes);
  EXPECT_EQ(config.views, defaults.views);
  EXPECT_EQ(config.pack_cache_bytes, defaults.pack_cache_bytes);
  EXPECT_EQ(config.pack_cache_answer_bytes, defaults.pack_cache_answer_bytes);
  EXPECT_EQ(config.pack_cache_age_ms, defaults.pack_cache_age_ms);
  EXPECT_EQ(config.log_level, defaults.log_level);
  EXPECT_EQ(config.log_format, defaults.log_format);
  EXPECT_EQ(config.fault_points, defaults.fault_points);
}

TEST(ConfigTest, UnknownKeysNameTheNearestKnownOne) {
  EXPECT_EQ(Complaint("[limits]\nconections = 5\n"),
            "test.toml:2: unknown key 'limits.conections'; the nearest known one is "
            "'limits.connections'");
  EXPECT_EQ(Complaint("htp = \"127.0.0.1:1\"\n"),
            "test.toml:1: unknown key 'htp'; the nearest known one is 'server.http'");
  EXPECT_TRUE(Complaint("[backup]\nfolder = \"a\"\n").starts_with("test.toml:2: unknown key"));
}

TEST(ConfigTest, WrongTypesAndRangesSayWhere) {
  EXPECT_EQ(Complaint("[server]\nthreads = \"two\"\n"),
            "test.toml:2: server.threads must be a whole number");
  EXPECT_EQ(Complaint("[server]\ninsecure = 1\n"),
            "test.toml:2: server.insecure must be true or false");
  EXPECT_EQ(Complaint("[server]\nthreads = 5000\n"),
            "test.toml:2: server.threads is 5000; it must be from 0 to 1024");
  EXPECT_TRUE(Complaint("[server\n").starts_with("test.toml:1: "));
}

TEST(ConfigTest, LevelsOfFsckAreATable) {
  for (const char* toml :
       {"[git]\nfsck = { missingEmail = \"warn\" }\n", "[git.fsck]\nmissingEmail = \"warn\"\n"}) {
    Config config;
    ASSERT_TRUE(ReadConfig(toml, "test.toml", config));
    EXPECT_EQ(config.fsck, (std::vector<git::FsckChange>{{"missingEmail", "warn"}}));
  }
  EXPECT_EQ(
      Complaint("[git.fsck]\nbadDate = \"warn\"\nmissingEmial = \"warn\"\n"),
      "test.toml:3: git.fsck: git fsck has no message 'missingEmial'; git-fsck(1) lists them");
  EXPECT_EQ(Complaint("[git.fsck]\nbadDate = 1\n"),
            "test.toml:2: git.fsck: the level of badDate is ''; it must be error, warn or ignore");
  EXPECT_EQ(Complaint("[git]\nfsck = true\n"),
            "test.toml:2: git.fsck must be a table, such as { missingEmail = \"warn\" }");
}

TEST(ConfigTest, IssuersOfIdentityTokensAreTables) {
  const std::string issuer = "[[oidc]]\nissuer = \"https://ci.example\"\naudience = \"git\"\n";
  const std::string robot =
      "[[oidc.robots]]\nname = \"build\"\nclaims = { ref = \"refs/tags/v*\" }\n";
  Config config;
  ASSERT_TRUE(ReadConfig(issuer + robot + robot, "test.toml", config));
  ASSERT_EQ(config.issuers.size(), 1U);
  EXPECT_EQ(config.issuers[0].audience, "git");
  ASSERT_EQ(config.issuers[0].robots.size(), 2U);
  EXPECT_EQ(config.issuers[0].robots[1].claims.at("ref"), "refs/tags/v*");

  EXPECT_EQ(Complaint("[oidc]\nissuer = \"x\"\n"), "test.toml:1: oidc must be tables: [[oidc]]");
  EXPECT_EQ(Complaint(issuer + "key_file = \"x\"\n"),
            "test.toml:4: unknown key 'oidc.key_file'; there are issuer, audience, keys_file, "
            "ca_file and robots");
  EXPECT_EQ(
      Complaint(issuer + "[[oidc.robots]]\nname = \"build\"\n"),
      "test.toml:1: oidc: build needs claims: otherwise every token of the issuer is this robot");
  EXPECT_EQ(Complaint(issuer + robot + issuer + robot),
            "test.toml:7: oidc: https://ci.example is listed twice");
}

TEST(ConfigTest, RefusesToListenOpenlyUnlessInsecure) {
  Config config;
  config.data = "d";
  config.http = "0.0.0.0:7080";

  EXPECT_FALSE(CheckConfig(config));
  config.insecure = true;
  EXPECT_TRUE(CheckConfig(config));
}

TEST(ConfigTest, RefusesOtherNodesWithoutCertificatesUnlessInsecure) {
  Config config;
  config.data = "d";
  config.peer = "10.0.0.1:7081";

  const Status open = CheckConfig(config);
  ASSERT_FALSE(open);
  EXPECT_NE(open.error().message().find("--peer-ca"), std::string::npos) << open.error().message();
  config.peer_ca = "ca.crt";
  EXPECT_FALSE(CheckConfig(config)) << "a certificate without a key";
  config.peer_cert = "node.crt";
  config.peer_key = "node.key";
  EXPECT_TRUE(CheckConfig(config));
  config.peer_ca = config.peer_cert = config.peer_key = "";
  config.insecure = true;
  EXPECT_TRUE(CheckConfig(config));
}

TEST(ConfigTest, ListsAreTakenAsPeopleWriteThem) {
  for (const char* join : {R"(["a:1", "b:2"])", R"("a:1, b:2")", R"("a:1,b:2,")"}) {
    Config config;
    ASSERT_TRUE(ReadConfig(std::string("[server]\njoin = ") + join, "test.toml", config));
    EXPECT_EQ(SplitList(config.join), (std::vector<std::string>{"a:1", "b:2"})) << join;
  }
  EXPECT_EQ(Complaint("[server]\njoin = [7081]\n"),
            "test.toml:2: server.join must be a list of strings");
}

TEST(ConfigTest, AnAdvertisedPortMustBeOneToConnectTo) {
  Config config;
  config.data = "data";
  for (const char* address : {"node", "node:0", "0.0.0.0:80", "http://node:80"}) {
    config.advertise_http = address;
    EXPECT_FALSE(CheckConfig(config)) << address;
  }
  config.advertise_http = "node:80";
  EXPECT_TRUE(CheckConfig(config));
  config.gitlab_advertise = "node:81";
  EXPECT_FALSE(CheckConfig(config)) << "it does not listen";
}

}  // namespace
}  // namespace quorate::server
