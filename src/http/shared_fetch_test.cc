// Fetches that share the output of one process. A shell script takes the place of `git upload-pack`.
#include "service/fetch/shared_fetch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "git/testing/pack_builder.h"
#include "http/testing/server_world.h"

namespace quorate::http {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

constexpr std::uint64_t kMegabyte = 1 << 20;

std::string CloneBody(const std::string& agent, const std::vector<std::string>& arguments) {
  std::string body = Packets({"command=fetch\n", "agent=" + agent + "\n"}, false);
  git::AppendDelimiter(body);
  return body + Packets(arguments);
}

TEST(SharedFetchKeyTest, DependsOnTheRequestAndNotOnTheClient) {
  const auto v2 = [](const std::string& agent, const std::vector<std::string>& arguments) {
    return service::SharedFetchKey(git::ProtocolVersion::kV2, CloneBody(agent, arguments));
  };
  const std::string want = "want " + std::string(40, '1');
  const auto key = v2("git/2.39.5", {want + "\n", "done\n"});

  ASSERT_TRUE(key.has_value());
  EXPECT_EQ(v2("git/2.50.1", {want, "done"}), key);
  EXPECT_NE(v2("git/2.39.5", {want, "deepen 1", "done"}), key);
  EXPECT_NE(v2("git/2.39.5", {want, "filter blob:none", "done"}), key);
  EXPECT_NE(v2("git/2.39.5", {want, "include-tag", "done"}), key);
  EXPECT_NE(v2("git/2.39.5", {"want " + std::string(40, '2'), "done"}), key);
}

TEST(SharedFetchKeyTest, EarlierProtocolsNameTheClientInTheFirstLine) {
  const auto v0 = [](const std::string& capabilities) {
    const std::string want = "want " + std::string(40, '1');
    return service::SharedFetchKey(
        git::ProtocolVersion::kV0,
        Packets({want + " " + capabilities + "\n"}) + Packets({"done\n"}, false));
  };

  ASSERT_TRUE(v0("ofs-delta agent=git/2.39.5").has_value());
  EXPECT_EQ(v0("ofs-delta agent=git/2.39.5"), v0("ofs-delta agent=JGit/6 session-id=x"));
  EXPECT_NE(v0("ofs-delta agent=git/2.39.5"), v0("agent=git/2.39.5"));
}

TEST(SharedFetchKeyTest, RequestsWithObjectsOfTheClientAndBrokenOnesAreNotShared) {
  const std::string id(40, '1');
  for (const std::string& body :
       {CloneBody("git", {"want " + id, "have " + id, "done"}), std::string("zzzz"),
        CloneBody("git", {"want " + id}).substr(0, 40)}) {
    EXPECT_FALSE(service::SharedFetchKey(git::ProtocolVersion::kV2, body).has_value()) << body;
  }
}

class SharedFetchTest : public ServerTest {
 public:
  ~SharedFetchTest() override { disk_.Release(); }

 protected:
  SharedFetchTest() {
    service_options_.pack_cache_bytes_max = 256 * kMegabyte;
    service_options_.in_process_fetch_objects_max = 0;
    StartServer();
    QUORATE_CHECK(world_.Create("a").has_value());
    const git::SmallPush one = git::MakeSmallPush(git::ObjectFormat::kSha1, "one");
    commit_ = one.commit.ToHex();
    Push({kZero + " " + commit_ + " refs/heads/main"}, one.pack);
  }

  // The process prints NAK and `megabytes`. In between it waits for Continue().
  void AnswerWith(std::uint64_t megabytes) {
    children_.RunInPlace("printf '0008NAK\\n'; while [ ! -e " + proceed_ +
                         " ]; do sleep 0.01; done; head -c " +
                         std::to_string(megabytes * kMegabyte) + " /dev/zero; printf END");
  }
  void Continue() { QUORATE_CHECK(files_.WriteFile(proceed_, "").has_value()); }

  // A client that has asked for a clone and does not read yet. Without chunks, so that only the
  // answer is in the body.
  std::unique_ptr<RawClient> Ask(const std::string& argument = "done") {
    auto client = std::make_unique<RawClient>(server_->port());
    const std::string body = V2Fetch({"want " + commit_, "filter blob:none", argument});
    client->Send("POST /a/git-upload-pack HTTP/1.0\r\nHost: h\r\n" + kV2 +
                 "Content-Type: application/x-git-upload-pack-request\r\nContent-Length: " +
                 std::to_string(body.size()) + "\r\n\r\n" + body);
    return client;
  }
  std::unique_ptr<RawClient> AskAndWait() {
    auto client = Ask();
    EXPECT_THAT(client->ReadUntil("NAK\n"), EndsWith("0008NAK\n"));
    return client;
  }
  // Reads the rest of an answer and returns its size without END.
  static std::uint64_t ReadRest(RawClient& client) {
    const std::string rest = client.ReadToEnd();
    EXPECT_TRUE(rest.ends_with("END")) << rest.size();
    return rest.size() - 3;
  }
  double started() const {
    return metrics_.Value("quorate_git_children_started_total").value_or(0);
  }

  const std::string proceed_ = folder_.path() + "/go-on";
  std::string commit_;
};

TEST_F(SharedFetchTest, TwoClonesShareOneProcessAndALaterOneItsAnswer) {
  AnswerWith(3);
  const auto first = AskAndWait();
  const auto second = AskAndWait();
  Continue();

  EXPECT_EQ(ReadRest(*first), 3 * kMegabyte);
  EXPECT_EQ(ReadRest(*second), 3 * kMegabyte);
  EXPECT_EQ(ReadRest(*AskAndWait()), 3 * kMegabyte);

  EXPECT_EQ(started(), 1);
  EXPECT_EQ(metrics_.Value("quorate_pack_cache_hits_total"), 2);
  EXPECT_EQ(metrics_.Value("quorate_pack_cache_misses_total"), 1);
}

TEST_F(SharedFetchTest, OtherRequestsHaveTheirOwnProcess) {
  AnswerWith(0);
  Continue();

  Ask()->ReadToEnd();
  Ask("deepen 1")->ReadToEnd();
  Ask("have " + commit_)->ReadToEnd();
  Ask("have " + commit_)->ReadToEnd();

  EXPECT_EQ(started(), 4);
}

TEST_F(SharedFetchTest, TheAnswerOutlivesAPushToAnotherBranchButNoChangeOfTheConfiguration) {
  AnswerWith(0);
  Continue();
  Ask()->ReadToEnd();

  const git::SmallPush two = git::MakeSmallPush(git::ObjectFormat::kSha1, "two");
  Push({kZero + " " + two.commit.ToHex() + " refs/heads/other"}, two.pack);
  Ask()->ReadToEnd();
  EXPECT_EQ(started(), 1);

  ASSERT_THAT(Json("PUT", "/api/v1/repositories/a/config/uploadpack.hideRefs",
                   R"({"values": ["refs/heads/other"]})"),
              StartsWith("200"));
  Ask()->ReadToEnd();
  EXPECT_EQ(started(), 2);
}

TEST_F(SharedFetchTest, AClientThatDoesNotReadHoldsNobodyBack) {
  AnswerWith(40);  // More than sockets and memory hold.
  const auto slow = AskAndWait();
  const auto fast = AskAndWait();
  Continue();

  EXPECT_EQ(ReadRest(*fast), 40 * kMegabyte);
  EXPECT_EQ(ReadRest(*slow), 40 * kMegabyte);
  EXPECT_EQ(started(), 1);
}

TEST_F(SharedFetchTest, TheFirstClientMayLeave) {
  AnswerWith(3);
  const auto first = AskAndWait();
  const auto second = AskAndWait();
  first->Close();
  ServeUntil([this] { return metrics_.Value("quorate_http_connections") == 1; });
  Continue();

  EXPECT_EQ(ReadRest(*second), 3 * kMegabyte);
  EXPECT_EQ(started(), 1);
}

TEST_F(SharedFetchTest, TheProcessEndsWhenTheLastClientLeaves) {
  AnswerWith(3);
  const auto first = AskAndWait();
  const auto second = AskAndWait();
  first->Close();
  second->Close();

  ServeUntil([this] { return metrics_.Value("quorate_git_children") == 0; });
  Continue();
  EXPECT_EQ(ReadRest(*AskAndWait()), 3 * kMegabyte);
  EXPECT_EQ(started(), 2);
}

TEST_F(SharedFetchTest, AFullDiskStopsNoCloneAndLaterOnesDoNotShare) {
  disk_full_.Fill("/packs/");
  AnswerWith(20);
  const auto first = AskAndWait();
  const auto second = AskAndWait();
  Continue();

  std::uint64_t other = 0;
  std::thread reads([&] { other = ReadRest(*second); });
  EXPECT_EQ(ReadRest(*first), 20 * kMegabyte);
  reads.join();
  EXPECT_EQ(other, 20 * kMegabyte);

  Ask()->ReadToEnd();
  Ask()->ReadToEnd();
  EXPECT_EQ(started(), 3);
}

TEST_F(SharedFetchTest, ADiskThatHangsStopsNoClone) {
  disk_.Hold();
  AnswerWith(20);
  const auto only = AskAndWait();
  Continue();

  EXPECT_EQ(ReadRest(*only), 20 * kMegabyte);
  EXPECT_EQ(logger_.Count("pack cache rests"), 1);
}

TEST_F(SharedFetchTest, AnAnswerThatIsTooLongIsSharedAndNotKept) {
  service_options_.pack_cache_answer_bytes_max = kMegabyte;
  StartServer();
  AnswerWith(40);
  const auto first = AskAndWait();
  const auto second = AskAndWait();
  Continue();

  // The process waits for the slower one.
  std::uint64_t other = 0;
  std::thread reads([&] { other = ReadRest(*second); });
  EXPECT_EQ(ReadRest(*first), 40 * kMegabyte);
  reads.join();
  EXPECT_EQ(other, 40 * kMegabyte);
  EXPECT_EQ(started(), 1);

  ServeUntil([this] { return metrics_.Value("quorate_pack_cache_bytes") == 0; });
  Ask()->ReadToEnd();
  EXPECT_EQ(started(), 2);
}

TEST_F(SharedFetchTest, EveryClientLearnsWhyTheProcessFailed) {
  children_.RunInPlace("while [ ! -e " + proceed_ +
                       " ]; do sleep 0.01; done; echo 'fatal: no such thing' >&2; exit 128");
  const auto first = Ask();
  const auto second = Ask();
  ServeUntil([this] { return metrics_.Value("quorate_pack_cache_hits_total") == 1; });
  Continue();

  EXPECT_THAT(first->ReadToEnd(), HasSubstr("ERR upload-pack: no such thing"));
  EXPECT_THAT(second->ReadToEnd(), HasSubstr("ERR upload-pack: no such thing"));
  Ask()->ReadToEnd();
  EXPECT_EQ(started(), 2);
}

class SharedArchiveTest : public SharedFetchTest {
 protected:
  // The script stands for `git archive`, and also answers `git version`.
  SharedArchiveTest() {
    children_.RunInPlace("[ -e " + asked_ + " ] || { : >" + asked_ +
                         "; echo version; exit; }; echo >>" + asked_ +
                         "; printf '0008NAK\\n'; while [ ! -e " + proceed_ +
                         " ]; do sleep 0.01; done; head -c 3145728 /dev/zero; printf END");
  }

  std::unique_ptr<RawClient> Download(const std::string& path = "/a.git/archive/main.tar") {
    auto client = std::make_unique<RawClient>(server_->port());
    client->Send("GET " + path + " HTTP/1.0\r\nHost: h\r\n\r\n");
    EXPECT_THAT(client->ReadUntil("NAK\n"), EndsWith("0008NAK\n"));
    return client;
  }
  std::size_t archives() { return files_.ReadFile(asked_).value().size(); }

  const std::string asked_ = folder_.path() + "/asked";
};

TEST_F(SharedArchiveTest, EqualDownloadsShareOneProcessAndTheFirstClientMayLeave) {
  auto first = Download();
  const auto second = Download();
  first = nullptr;
  Continue();

  EXPECT_EQ(ReadRest(*second), 3U << 20);
  EXPECT_EQ(ReadRest(*Download()), 3U << 20);
  EXPECT_EQ(archives(), 1U);
}

TEST_F(SharedArchiveTest, AnotherFormatOrAnotherRepositoryOfTheSameNameHasItsOwnAnswer) {
  Continue();
  ReadRest(*Download());
  ReadRest(*Download("/a.git/archive/main.zip"));
  EXPECT_EQ(archives(), 2U);

  ASSERT_TRUE(world_.Delete("a"));
  ASSERT_TRUE(world_.Create("a"));
  Push({kZero + " " + commit_ + " refs/heads/main"},
       git::MakeSmallPush(git::ObjectFormat::kSha1, "one").pack);
  ReadRest(*Download());
  EXPECT_EQ(archives(), 3U);
}

TEST_F(SharedArchiveTest, AFullDiskStopsNoDownload) {
  disk_full_.Fill("/packs/");
  Continue();
  EXPECT_EQ(ReadRest(*Download()), 3U << 20);
  EXPECT_EQ(ReadRest(*Download()), 3U << 20);
}

}  // namespace
}  // namespace quorate::http
