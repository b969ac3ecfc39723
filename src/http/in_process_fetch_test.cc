// Tests which fetches are answered in process, and which by `git upload-pack`.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "cluster/testing/rot.h"
#include "git/testing/pack_builder.h"
#include "http/testing/server_world.h"
#include "http/transport/inflate.h"

namespace quorate::http {
namespace {

using testing::HasSubstr;

// The child process answers "by git", so that a test can see which one answered.
class InProcessFetchTest : public ServerTest {
 protected:
  InProcessFetchTest() {
    QUORATE_CHECK(world_.Create("a").has_value());
    const git::SmallPush one = git::MakeSmallPush(git::ObjectFormat::kSha1, "one");
    const git::SmallPush two = git::MakeSmallPush(git::ObjectFormat::kSha1, "two", {one.commit});
    first_ = one.commit.ToHex();
    second_ = two.commit.ToHex();
    Push({kZero + " " + first_ + " refs/heads/main"}, one.pack);
    Push({first_ + " " + second_ + " refs/heads/main"}, two.pack);
    children_.RunInPlace("cat >/dev/null; printf '%s' '" + Packets({"by git"}) + "'");
  }

  // Returns "memory" or "process", and checks the metric.
  std::string AnsweredBy(const std::vector<std::string>& arguments) {
    const double before = Count("memory");
    const std::string body = Body(Fetch(V2Fetch(arguments), kV2));
    std::string by = !body.contains("by git") ? "memory" : "process";
    EXPECT_EQ(Count("memory") - before, by == "memory" ? 1 : 0);
    return by;
  }
  double Count(const std::string& by) const {
    return metrics_.Value("quorate_fetches_total", {{"by", by}}).value_or(0);
  }
  // Returns the number of objects of the pack in a response.
  static int ObjectsIn(const std::string& response) {
    const std::string pack = BandText(Body(response), '\1');
    return pack.size() < 12 ? -1 : static_cast<unsigned char>(pack[11]);
  }

  // Pushes a commit with so many megabytes that do not compress, in one file each. Returns the request for a shallow clone.
  std::string PushNoise(int megabytes) {
    Prng prng(1);
    git::PackBuilder builder;
    std::vector<git::TreeItem> items;
    for (int i = 0; i < megabytes; ++i) {
      std::string noise(1 << 20, ' ');
      std::ranges::generate(noise, [&prng] { return static_cast<char>(prng.Next()); });
      items.push_back({"100644", std::to_string(100 + i), builder.Blob(noise)});
    }
    const std::string commit = builder.Commit({.tree = builder.Tree(items), .parents = {}}).ToHex();
    Push({kZero + " " + commit + " refs/heads/noise"}, builder.Finish());
    return V2Fetch({"want " + commit, "deepen 1", "done"});
  }

  std::string first_;
  std::string second_;
};

TEST_F(InProcessFetchTest, OneNewCommitNeedsNoProcess) {
  const std::string response = Fetch(
      V2Fetch({"thin-pack", "include-tag", "ofs-delta", "want " + second_, "have " + first_}), kV2);

  EXPECT_THAT(ShowPackets(Body(response)),
              HasSubstr("acknowledgments\nACK " + first_ + "\nready\ndelimiter\npackfile\n"));
  EXPECT_EQ(ObjectsIn(response), 3);
  EXPECT_EQ(Count("memory"), 1);
  EXPECT_EQ(Count("process"), 0);
  EXPECT_EQ(metrics_.Value("quorate_git_children_started_total"), 0);
  EXPECT_EQ(metrics_.Value("quorate_view_cache_misses_total"), 0);
  EXPECT_EQ(logger_.Count("memory"), 1);
}

TEST_F(InProcessFetchTest, WhatIsRareIsForGit) {
  EXPECT_EQ(AnsweredBy({"want " + second_, "done"}), "memory");
  EXPECT_EQ(AnsweredBy({"want " + second_, "deepen 1", "filter blob:none", "done"}), "memory");
  EXPECT_EQ(AnsweredBy({"want " + second_, "deepen-since 1", "done"}), "process");
  EXPECT_EQ(AnsweredBy({"want " + second_, "filter tree:0", "done"}), "memory");
  EXPECT_EQ(AnsweredBy({"want " + second_, "filter tree:1", "done"}), "process");
  EXPECT_EQ(AnsweredBy({"want " + std::string(40, '1'), "done"}), "process");
  EXPECT_EQ(AnsweredBy({}), "process");
  EXPECT_THAT(Fetch(Packets({"want " + second_}) + Packets({"done"}, false)),
              HasSubstr("NAK\nPACK"));
}

TEST_F(InProcessFetchTest, ALimitOfNothingSwitchesItOff) {
  service_options_.in_process_fetch_objects_max = 0;
  StartServer();

  EXPECT_EQ(AnsweredBy({"want " + second_, "have " + first_}), "process");
}

TEST_F(InProcessFetchTest, AFetchBeyondTheLimitIsForGit) {
  service_options_.in_process_fetch_objects_max =
      5;  // The fetch needs 6: a commit, a tree and a file, now and before.
  StartServer();

  EXPECT_EQ(AnsweredBy({"want " + second_, "have " + first_}), "process");
  EXPECT_EQ(metrics_.Value("quorate_fetches_over_limit_total"), 1);
  EXPECT_EQ(logger_.Count("limits.in_process_fetch_objects"), 1);
  service_options_.in_process_fetch_objects_max = 6;
  StartServer();
  EXPECT_EQ(AnsweredBy({"want " + second_, "have " + first_}), "memory");
}

TEST_F(InProcessFetchTest, ALongRequestNeedsOnePlaceAndNoProcess) {
  service_options_.children_max = 1;
  service_options_.children_waiting_max = 0;
  StartServer();
  std::vector<std::string> arguments(20'000, "want " + second_);
  arguments.insert(arguments.end(), {"have " + first_, "done"});

  EXPECT_EQ(AnsweredBy(arguments), "memory");
  ServeUntil([this] { return metrics_.Value("quorate_fetch_streams") == 0; });
  arguments.emplace_back("deepen-since 1");
  EXPECT_EQ(AnsweredBy(arguments), "process");
}

TEST_F(InProcessFetchTest, AnnotatedTagsOfWhatIsSentComeAlong) {
  git::PackBuilder builder;
  const git::ObjectId commit = *git::ObjectId::FromHex(git::ObjectFormat::kSha1, second_);
  const std::string tag = builder.Tag({.target = commit}).ToHex();
  Push({kZero + " " + tag + " refs/tags/v1"}, builder.Finish());
  const std::vector<std::string> arguments = {"want " + second_, "have " + first_, "done"};
  std::vector<std::string> with_tags = arguments;
  with_tags.emplace_back("include-tag");

  EXPECT_EQ(ObjectsIn(Fetch(V2Fetch(arguments), kV2)), 3);
  EXPECT_EQ(ObjectsIn(Fetch(V2Fetch(with_tags), kV2)), 4);
}

TEST_F(InProcessFetchTest, ManyTagsNeedNoProcessAndAreAdvertisedInGzip) {
  std::vector<std::string> commands;
  for (int i = 0; i <= 2000; ++i) {
    commands.push_back(kZero + " " + first_ + " refs/tags/t" + std::to_string(i));
  }
  git::PackBuilder nothing;
  Push(commands, nothing.Finish());

  EXPECT_EQ(AnsweredBy({"want " + second_, "have " + first_, "include-tag"}), "memory");
  const std::string path = "/a/info/refs?service=git-receive-pack";
  const std::string plain = Body(Request("GET", path));
  const std::string response = Request("GET", path, "Accept-Encoding: deflate, gzip\r\n");
  EXPECT_THAT(response, HasSubstr("Content-Encoding: gzip\r\n"));
  const std::string compressed = Body(response);
  EXPECT_LT(compressed.size(), plain.size() / 4);
  Inflater inflater;
  std::string inflated;
  for (std::string_view rest = compressed; !inflater.ended() && inflated.size() <= plain.size();) {
    inflated += inflater.Next(rest).value();
  }
  EXPECT_EQ(inflated, plain);
}

TEST_F(InProcessFetchTest, NoPlaceForAProcessIsTaken) {
  service_options_.children_max = 1;
  service_options_.children_waiting_max = 0;
  StartServer();
  children_.RunInPlace("printf '0008NAK\\n'; exec sleep 1000");
  RawClient slow(server_->port());
  const std::string body = V2Fetch({"want " + second_, "deepen-since 1", "done"});
  slow.Send("POST /a/git-upload-pack HTTP/1.1\r\nHost: h\r\n" + kV2 +
            "Content-Type: application/x-git-upload-pack-request\r\nContent-Length: " +
            std::to_string(body.size()) + "\r\n\r\n" + body);
  ASSERT_THAT(slow.ReadUntil("NAK"), HasSubstr("NAK"));

  const std::string small = Fetch(V2Fetch({"want " + second_, "have " + first_}), kV2);
  const std::string other = Fetch(V2Fetch({"want " + second_, "deepen-since 1", "done"}), kV2);
  slow.Close();

  EXPECT_THAT(Body(small), HasSubstr("packfile"));
  EXPECT_EQ(Status(other), "503");
  ServeUntil([this] { return metrics_.Value("quorate_git_children") == 0; });
}

TEST_F(InProcessFetchTest, ALargeFetchHoldsAPermitOfItsOwnUntilItsClientLeaves) {
  service_options_.children_max = 1;
  service_options_.children_waiting_max = 0;
  StartServer();
  const std::string body = PushNoise(24);  // More than sockets hold.
  RawClient slow(server_->port());
  slow.Send("POST /a/git-upload-pack HTTP/1.1\r\nHost: h\r\n" + kV2 +
            "Content-Type: application/x-git-upload-pack-request\r\nContent-Length: " +
            std::to_string(body.size()) + "\r\n\r\n" + body);
  ASSERT_THAT(slow.ReadUntil("PACK"), HasSubstr("PACK"));

  EXPECT_EQ(Status(Fetch(body, kV2)), "503");
  EXPECT_EQ(AnsweredBy({"want " + second_, "deepen 1", "done"}), "memory");
  EXPECT_EQ(AnsweredBy({"want " + second_, "deepen-since 1", "done"}), "process");

  slow.Close();
  ServeUntil([this] { return metrics_.Value("quorate_fetch_streams") == 0; });
  EXPECT_GT(Fetch(body, kV2).size(), 24U << 20);
}

TEST_F(InProcessFetchTest, DamageAfterTheFirstByteEndsTheAnswerWithAMessage) {
  const std::string body = PushNoise(3);
  ASSERT_THAT(Refs(), HasSubstr("noise"));  // The pack is installed.
  for (const auto& file : cluster::ListPacks(folder_.path() + "/data")) {
    if (std::filesystem::file_size(file) > (3 << 20)) {
      std::filesystem::permissions(file, std::filesystem::perms::owner_all);
      std::fstream(file, std::ios::in | std::ios::out).seekp(5 << 19) << "rotten";
    }
  }

  const std::string response = Fetch(body, kV2);

  EXPECT_NE(response.find("\3upload-pack: an object cannot be read"), std::string::npos);
  EXPECT_EQ(response.find("rotten"), std::string::npos);
  EXPECT_EQ(logger_.Count("fetch failed"), 1);
}

}  // namespace
}  // namespace quorate::http
