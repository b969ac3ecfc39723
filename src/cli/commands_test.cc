// The commands against a scripted server.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "cli/access/access_command_line.h"
#include "cli/cluster/cluster_command_line.h"
#include "cli/common/answers.h"
#include "cli/common/command_line.h"
#include "cli/integrations/hook_command_line.h"
#include "cli/lfs/lfs_command_line.h"
#include "cli/repo/repo_command_line.h"
#include "env/testing/scripted_http_server.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

class CommandsTest : public testing::Test {
 protected:
  // Returns the exit status. Sets printed_, with standard error at its end, and requests_.
  int Call(std::vector<std::string> words, std::vector<env::HttpReply> replies) {
    env::ScriptedHttpServer server(std::move(replies));
    words.insert(words.end(), {"--server", "unix:" + server.socket()});
    std::vector<const char*> argv = {"quorate"};
    for (const std::string& word : words) {
      argv.push_back(word.c_str());
    }
    CommandLine line("test");
    AddRepoCommands(line);
    AddAccessCommands(line);
    AddWebhookCommands(line);
    AddHookCommands(line);
    AddLfsCommands(line);
    AddClusterCommands(line);
    testing::internal::CaptureStdout();
    testing::internal::CaptureStderr();
    const int status = line.Run(static_cast<int>(argv.size()), argv.data());
    printed_ = testing::internal::GetCapturedStdout();
    printed_ += testing::internal::GetCapturedStderr();
    requests_ = server.Finish();
    return status;
  }

  std::string printed_;
  std::vector<std::string> requests_;
};

TEST_F(CommandsTest, TheJsonOfTheStatusHasThePartitionsOfAllPages) {
  const std::string whole = R"({"nodes":[],"partitions":[{"id":1},{"id":2},{"id":3}],"version":5})";
  const std::string summary = R"({"nodes":[],"partitions":[{"id":1,"count":3}],"version":5})";
  const std::string page = R"({"partitions":[{"id":1},{"id":2}],"next":2})";
  const std::string last = R"({"partitions":[{"id":3}],"next":null})";
  EXPECT_EQ(Call({"cluster", "status", "--json"}, {{summary}, {page}, {last}}), 0);
  EXPECT_EQ(printed_, Json::parse(whole).dump(2) + "\n");
  EXPECT_THAT(requests_.back(), HasSubstr("after=2"));
  EXPECT_EQ(Call({"cluster", "status", "--json"}, {{summary}, {page}, {page}}), 1);
}

TEST_F(CommandsTest, ThePagesOfRepositoriesAreSortedByName) {
  EXPECT_EQ(
      Call({"repo", "list"}, {{R"({"repositories":[{"name":"z","partition":2}],"next":2})"},
                              {R"({"repositories":[{"name":"a","partition":3}],"next":null})"}}),
      0);
  EXPECT_EQ(printed_, "a\nz\n");
}

TEST_F(CommandsTest, TheLogContinuesAfterAPageThatEndsEarly) {
  EXPECT_EQ(Call({"repo", "log", "a", "--limit", "3"},
                 {{R"({"events":[{"actor":"ann","forced":true}],"next":"7.0"})"},
                  {R"({"events":[{"actor":"bob","forced":false},{"actor":"cat"}],"next":"5.0"})"}}),
            0);
  EXPECT_THAT(requests_.back(), HasSubstr("limit=2&ref=&forced=true&cursor=7.0 "));
  EXPECT_THAT(printed_, testing::AllOf(HasSubstr("ann  (forced)\n"), HasSubstr("bob\n"),
                                       HasSubstr("cat  (perhaps forced)\n")));
}

TEST_F(CommandsTest, AnItemOfASummaryCountsForAllItsPartitions) {
  const env::HttpReply summary = {R"({"partitions":[{"id":1,"leader":1},
      {"id":2,"leader":1,"repositories":["a"],"replicas_missing":1,"count":900}],"health":{"partitions":[{"id":2}]}})"};
  EXPECT_EQ(Call({"cluster", "status"}, {summary}), 0);
  EXPECT_THAT(printed_, HasSubstr("901 partitions, 900 of them in trouble. 899 are not shown"));
  EXPECT_THAT(printed_, HasSubstr("900 of 901 partitions are short"));
}

TEST_F(CommandsTest, HealthPrintsTheConditionsOrElseTheAdvice) {
  const std::string verdict = R"({"health":{"healthy":true},"advice":["Do it."])";
  const env::HttpReply coded = {
      verdict +
      R"(,"conditions":[{"code":"a_b","severity":"warning","text":"odd","remedy":"Look."}]})"};
  EXPECT_EQ(Call({"cluster", "health"}, {coded}), 0);
  EXPECT_THAT(printed_, testing::EndsWith("\nwarning a_b: odd\n  Look.\n"));
  EXPECT_EQ(Call({"cluster", "health", "--json"}, {coded}), 0);
  EXPECT_EQ(Json::parse(printed_)["conditions"][0]["code"], "a_b");
  EXPECT_EQ(Call({"cluster", "health"}, {{verdict + "}"}}), 0);
  EXPECT_THAT(printed_, testing::EndsWith("\nDo it.\n"));
}

TEST_F(CommandsTest, GcFailsIfItCouldNotPrune) {
  const env::HttpReply reply = {R"({"result":{"packs_joined":2,"prune_error":"no witness"}})"
                                "\n"};
  EXPECT_EQ(Call({"repo", "gc", "a"}, {reply}), 1);
  EXPECT_THAT(printed_, HasSubstr("joined 2 packs"));
  EXPECT_THAT(printed_, HasSubstr("could not prune: no witness"));
  EXPECT_EQ(Call({"repo", "gc", "a", "--json"}, {reply}), 1);
}

TEST_F(CommandsTest, APurgeNamesARelativeThatDoesNotAnswer) {
  const env::HttpReply purged = {R"({"result":{"forks":["b","c"]}})"
                                 "\n"};
  const env::HttpReply failure = {R"({"error":{"code":"conflict","message":"restoring"}})", 409};
  EXPECT_EQ(Call({"repo", "purge", "a", "1"}, {purged, failure, {R"({"objects":[]})"}}), 0);
  EXPECT_THAT(printed_, HasSubstr("their own purge: b."));
  EXPECT_EQ(Call({"repo", "purge", "a", "1", "--family"}, {purged, failure, purged}), 1);
  EXPECT_THAT(requests_.back(), HasSubstr("POST /api/v1/repositories/c.git/purge "));
}

// Replaces each @ with an escape, a line end, a C1 control and a letter that is not ASCII.
std::string WithControls(const std::string& json) {
  std::string text;
  for (const char c : json) {
    text += c == '@' ? R"(\u001b[2J\n\u009b\u00e9)" : std::string(1, c);
  }
  return text;
}

TEST_F(CommandsTest, NoCommandPrintsControlCharactersOfTheServer) {
  const std::vector<std::pair<std::vector<std::string>, env::HttpReply>> rows = {
      {{"repo", "config", "list", "a"}, {R"({"config":[{"name":"a.@.b","values":["@"]}]})"}},
      {{"repo", "protect", "a"},
       {R"({"config":[{"name":"protect.@.push","values":["@"],"unknown":["@"]}]})"}},
      {{"repo", "log", "a"}, {R"({"events":[{"ref":"@","actor":"@"}]})"}},
      {{"repo", "info", "a"}, {R"({"head":"@"})"}},
      {{"repo", "txn", "a", "1"}, {R"({"state":"aborted","reason":"@"})"}},
      {{"repo", "consumer", "list", "a"}, {R"({"consumers":[{"name":"@"}]})"}},
      {{"repo", "purge", "a", "1"},
       {R"({"result":{"reached":[{"references":["@"]}]}})"
        "\n"}},
      {{"repo", "fsck", "a"},
       {R"({"progress":"@","result":{"list":[{"reason":"@"}]}})"
        "\n"}},
      {{"lfs", "list", "a"},
       {R"({"result":{"files":[{"path":"@"}]}})"
        "\n"}},
      {{"lfs", "locks", "a"}, {R"({"locks":[{"path":"@"}]})"}},
      {{"key", "list", "--user", "ann"}, {R"({"keys":[{"key":"@"}]})"}},
      {{"webhook", "list", "a"}, {R"({"webhooks":[{"url":"@","attempts":1,"reason":"@"}]})"}},
      {{"cluster", "status"}, {R"({"nodes":[{"events":[{"what":"@"}]}],"advice":["@"]})"}},
      {{"repo", "list"}, {R"({"error":{"code":"internal","message":"@"}})", 500}},
  };
  for (const auto& [words, reply] : rows) {
    SCOPED_TRACE(testing::PrintToString(words));
    Call(words, {{WithControls(reply.body), reply.status}});
    EXPECT_THAT(printed_, HasSubstr("\\x1b[2J\\x0a\\xc2\\x9b\u00e9"));
    EXPECT_THAT(printed_, Not(HasSubstr("\x1b")));
  }
}

TEST_F(CommandsTest, JsonAndPipedValuesStayExact) {
  const std::string answer =
      WithControls(R"({"config":[{"name":"a.b","values":["@"]}],"script":"@"})");
  const Json document = Json::parse(answer);
  const std::string value = document.value("script", "");
  ASSERT_EQ(Call({"repo", "config", "list", "a", "--json"}, {{answer}}), 0);
  EXPECT_EQ(Json::parse(printed_), document.at("config"));
  EXPECT_THAT(printed_, Not(HasSubstr("\xc2\x9b")));
  ASSERT_EQ(Call({"repo", "config", "get", "a", "a.b"}, {{answer}}), 0);
  EXPECT_EQ(printed_, value + "\n");
  ASSERT_EQ(Call({"hook", "show", "update"}, {{answer}}), 0);
  EXPECT_EQ(printed_, value);
}

TEST_F(CommandsTest, ACheckSucceedsOnlyIfEveryReplicaWasCheckedAndIsWhole) {
  const auto answer = [](const std::string& second, const std::string& damages = "0") {
    return std::vector<env::HttpReply>{{R"({"result":{"damages":)" + damages +
                                        R"(,"replicas":[{"node":1,"damages":0},{"node":2,)" +
                                        second + "}]}}\n"}};
  };
  EXPECT_EQ(Call({"repo", "fsck", "a"}, answer(R"("damages":1,"replaced":true)")), 0);

  const std::string fenced = R"("not_checked":"the replica of a is fenced")";
  EXPECT_EQ(Call({"repo", "fsck", "a"}, answer(fenced)), 1);
  EXPECT_THAT(printed_, HasSubstr("a was not checked on node 2"));
  EXPECT_THAT(printed_, Not(HasSubstr("is whole")));
  EXPECT_EQ(Call({"repo", "fsck", "a", "--json"}, answer(fenced)), 1);

  EXPECT_EQ(Call({"repo", "fsck", "a"}, answer(R"("damages":1)", "1")), 1);
  EXPECT_THAT(printed_, HasSubstr("No damage was found on node 1"));
  EXPECT_THAT(printed_, Not(HasSubstr("restore")));
}

TEST_F(CommandsTest, ATransferEndsWhenTheNodeLeads) {
  const auto led_by = [](const std::string& node) {
    return env::HttpReply{R"({"partitions":[{"id":2,"leader":)" + node + "}]}"};
  };
  EXPECT_EQ(Call({"cluster", "transfer-leader", "2", "3"}, {{"{}"}, led_by("1"), led_by("3")}), 0);
  EXPECT_EQ(requests_.size(), 3U);
}

TEST_F(CommandsTest, ATransferIsRepeatedAndFailsIfTheNodeNeverLeads) {
  const std::vector<env::HttpReply> unchanged(1000, {R"({"partitions":[{"id":2,"leader":1}]})"});
  EXPECT_EQ(Call({"cluster", "transfer-leader", "2", "3"}, unchanged), 1);
  EXPECT_THAT(printed_, HasSubstr("node 3 does not lead partition 2"));
  EXPECT_THAT(printed_, Not(HasSubstr("takes over")));
  EXPECT_THAT(requests_, testing::Contains(HasSubstr("POST ")).Times(testing::Gt(1)));
}

TEST_F(CommandsTest, ADrainFailsWhileAMajorityNeedsTheNode) {
  const std::string status =
      R"({"nodes":[{"id":2}],"health":{"nodes":[{"id":2,"needed_by":"a"}]}})";
  EXPECT_EQ(Call({"cluster", "drain", "2"}, {{"{}"}, {R"({"replicas":1})"}, {status}}), 1);
  EXPECT_THAT(printed_, HasSubstr("do not stop node 2 yet"));
}

TEST_F(CommandsTest, TheListOfLocksHasAllPages) {
  ASSERT_EQ(
      Call({"lfs", "locks", "a", "--json"},
           {{R"({"locks":[{"id":"1"}],"next_cursor":"b c"})"}, {R"({"locks":[{"id":"2"}]})"}}),
      0);
  EXPECT_EQ(Json::parse(printed_), Json::parse(R"({"locks":[{"id":"1"},{"id":"2"}]})"));
  EXPECT_THAT(requests_.at(1), HasSubstr("locks?cursor=b%20c"));
}

TEST_F(CommandsTest, APrivateKeyIsNotSent) {
  const env::TemporaryFolder folder;
  const std::string file = folder.path() + "/id";
  for (const char* text : {"-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl\n",
                           "PuTTY-User-Key-File-3: ssh-ed25519\nPrivate-Lines: 1\nb3Bl\n"}) {
    std::ofstream(file) << text;
    EXPECT_EQ(Call({"key", "add", "laptop", file, "--user", "ann"}, {{"{}"}}), 1);
    EXPECT_THAT(requests_, testing::IsEmpty());
  }
}

TEST_F(CommandsTest, ProtectSetsARuleInOneRequest) {
  ASSERT_EQ(Call({"repo", "protect", "a", "main", "--force", "ann"}, {{"{}"}}), 0);
  ASSERT_EQ(requests_.size(), 1);
  EXPECT_THAT(requests_[0], testing::StartsWith("PATCH /api/v1/repositories/a.git/config "));
  EXPECT_EQ(Json::parse(requests_[0].substr(requests_[0].find('{'))), Json::parse(R"({"config":[
      {"name":"protect.refs/heads/main.push","values":["writers"]},
      {"name":"protect.refs/heads/main.force","values":["ann"]},
      {"name":"protect.refs/heads/main.delete","values":["nobody"]}]})"));
}

TEST_F(CommandsTest, UserDeleteNamesTheWebhooksThatPause) {
  ASSERT_EQ(Call({"user", "delete", "bob"}, {{R"({"webhooks":[{"name":"ci","scope":"team/"}]})"}}),
            0);
  EXPECT_THAT(printed_, HasSubstr("is paused. To resume it: quorate webhook set ci --adopt"));
}

TEST_F(CommandsTest, WebhookListShowsOwnersAndKeepsItsColumns) {
  ASSERT_EQ(Call({"webhook", "list"}, {{R"({"webhooks":[
      {"name":"ci","scope":"a","url":"http://ci.example","owner":"bob"},
      {"name":"wide","scope":"b/","url":"","owner":null}]})"}}),
            0);
  EXPECT_THAT(printed_,
              testing::ContainsRegex("OWNER\nci +a +http://ci.example +bob\nwide +b/ +- +-\n"));
}

TEST_F(CommandsTest, TokenCreateReportsAShortenedLifetime) {
  const std::vector<std::string> words = {"token", "create", "ci", "--user", "ann"};
  ASSERT_EQ(Call(words, {{R"({"token":"secret","expires_unix":86400})"}}), 0);
  EXPECT_THAT(printed_, HasSubstr("It expires at 1970-01-02 00:00:00 UTC"));
  ASSERT_EQ(Call(words, {{R"({"token":"secret","expires_unix":null})"}}), 0);
  EXPECT_THAT(printed_, Not(HasSubstr("expires")));
}

}  // namespace
}  // namespace quorate::cli
