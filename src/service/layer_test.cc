// Pushes, fetches and commands without a protocol.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "git/protocol/pkt_line.h"
#include "service/commands/change_access.h"
#include "service/commands/configure.h"
#include "service/commands/fork.h"
#include "service/commands/import_state.h"
#include "service/commands/repository_commands.h"
#include "service/commands/restoration.h"
#include "service/commands/webhook_commands.h"
#include "service/fetch/fetch_session.h"
#include "service/repository_settings.h"
#include "service/testing/service_world.h"
#include "txn/blocking.h"

namespace quorate::service {
namespace {

using testing::HasSubstr;

std::string V2Request(const std::string& command, const std::vector<std::string>& arguments) {
  std::string request;
  git::AppendPacket(request, "command=" + command + "\n");
  git::AppendDelimiter(request);
  for (const std::string& argument : arguments) {
    git::AppendPacket(request, argument + "\n");
  }
  git::AppendFlush(request);
  return request;
}

template <class T>
std::string_view CodeOf(const Result<T>& result) {
  return result ? "ok" : CodeName(result.error().code());
}

class LayerTest : public ServiceTest {
 protected:
  Result<std::string> Fetch(const RequestContext& context, std::string request) {
    MemoryChannel client(std::move(request));
    QUORATE_TRY(
        Run(RunFetch(services(), context, repository_, git::ProtocolVersion::kV2, client, notes_)));
    return client.answer();
  }

  const git::SmallPush first_ = Commit("first");
  FetchNotes notes_;
};

TEST_F(LayerTest, FetchesWhatWasPushed) {
  const PushOutcome pushed = Push(ann_, "refs/heads/main", first_);
  ASSERT_EQ(Verdict(pushed), "ok");
  EXPECT_NE(pushed.lsn, Lsn{});

  const std::string id = first_.commit.ToHex();
  EXPECT_THAT(Fetch(bob_, V2Request("ls-refs", {})).value(), HasSubstr(id + " refs/heads/main"));
  EXPECT_THAT(Fetch(bob_, V2Request("fetch", {"want " + id, "done"})).value(), HasSubstr("PACK"));
  EXPECT_EQ(notes_.answered_by, "memory");
  EXPECT_THAT(Fetch(bob_, V2Request("fetch", {"want " + id, "deepen 1", "done"})).value(),
              HasSubstr("PACK"));
}

TEST_F(LayerTest, PushesAndFetchesAuthorizeTheirCaller) {
  EXPECT_EQ(Verdict(Push(bob_, "refs/heads/main", first_)),
            "user bob may only read team/tool; this needs write. An administrator can run `quorate "
            "grant set bob write team/tool`");
  EXPECT_EQ(CodeOf(Fetch(anonymous_, V2Request("ls-refs", {}))), "unauthenticated");
  const auto advertise = [this](const RepositoryHandle& repository, git::Service git_service) {
    return CodeOf(Run(
        Advertise(services(), bob_, "new", repository, git_service, git::ProtocolVersion::kV0)));
  };
  EXPECT_EQ(advertise(repository_, git::Service::kUploadPack), "ok");
  EXPECT_EQ(advertise(repository_, git::Service::kReceivePack), "forbidden");
  EXPECT_EQ(advertise(nullptr, git::Service::kReceivePack), "forbidden");
}

TEST_F(LayerTest, CommandsAuthorizeTheirCaller) {
  const access::Webhook webhook{.url = "https://ci.example/", .scope = "team/tool"};
  ASSERT_TRUE(AddWebhook(services(), ann_, "ci", webhook));
  const auto make = [](access::AccessChanges& changes) { return changes.CreateGroup("g"); };
  for (const RequestContext* context : {&bob_, &anonymous_}) {
    const std::vector<std::string_view> codes = {
        CodeOf(CreateRepository(services(), *context, {.name = "team/new"})),
        CodeOf(DeleteRepository(services(), *context, "team/tool", {})),
        CodeOf(SetDefaultBranch(services(), *context, *repository_, "trunk")),
        CodeOf(Fork(services(), *context, *repository_, "team/new")),
        CodeOf(Configure(services(), *context, *repository_,
                         {{.name = "a.b", .values = {"c"}, .expected = {}}})),
        CodeOf(Restoration::Begin(services(), *context, {.name = "team/tool"}, "team/new")),
        CodeOf(AddWebhook(services(), *context, "other", webhook)),
        CodeOf(RemoveWebhook(services(), *context, "ci")),
        CodeOf(Redeliver(services(), *context, "ci", "team/tool", 0)),
        CodeOf(ChangeAccess(services(), *context,
                            {.action = Action::kManageUsers, .what = "create group g"}, make))};
    EXPECT_THAT(codes, testing::Each(context == &bob_ ? "forbidden" : "unauthenticated"));
  }
}

TEST_F(LayerTest, EveryMoveOfAProtectedTagIsForced) {
  ASSERT_TRUE(Configure(services(), ann_, *repository_,
                        {{.name = "protect.refs/*.push", .values = {"writers"}, .expected = {}}}));
  const git::SmallPush second = Commit("second", {first_.commit});
  ASSERT_EQ(Verdict(Push(ann_, "refs/tags/v1", first_)), "ok");
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/main", first_)), "ok");
  EXPECT_THAT(Verdict(Push(ann_, "refs/tags/v1", second, &first_)), HasSubstr("force"));
  EXPECT_EQ(Verdict(Push(ann_, "refs/heads/main", second, &first_)), "ok");
}

TEST_F(LayerTest, ARefusalPromisesNothingIfALostNodeMayHaveCommitted) {
  RequestContext again = bob_;
  again.forwarded_transaction = std::string(16, 't');
  again.may_be_committed = true;
  const PushOutcome outcome = Push(again, "refs/heads/main", first_);
  EXPECT_EQ(CodeOf(outcome.report), "outcome_unknown");
  EXPECT_EQ(outcome.transaction, again.forwarded_transaction);
}

TEST_F(LayerTest, TheScriptsForItsNameJudgeAFork) {
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/main", first_)), "ok");
  access::AccessChanges changes = world_.node->metadata().ChangeAccess("test");
  const std::string script =
      "#!/bin/sh\nread old new ref\necho \"no $(git rev-list $new --not --all)\"\nexit 1\n";
  ASSERT_TRUE(changes.SetScript("pre-receive", "strict/", script));
  ASSERT_TRUE(changes.SetScript("update", "easy/", "#!/bin/sh\n"));

  const Status refused = Fork(services(), ann_, *repository_, "strict/tool");
  ASSERT_EQ(CodeOf(refused), "forbidden");
  EXPECT_THAT(refused.error().message(), HasSubstr("no " + first_.commit.ToHex()));
  EXPECT_EQ(CodeOf(world_.Find("strict/tool")), "not_found");
  EXPECT_EQ(CodeOf(Fork(services(), ann_, *repository_, "easy/tool")), "ok");
}

TEST_F(LayerTest, TheNextPageOfAnImportBeginsAtAVisibleReference) {
  for (const char* ref : {"refs/heads/a", "refs/heads/hidden", "refs/heads/z"}) {
    ASSERT_EQ(Verdict(Push(ann_, ref, first_)), "ok");
  }
  ASSERT_TRUE(
      Configure(services(), ann_, *repository_,
                {{.name = "transfer.hiderefs", .values = {"refs/heads/hidden"}, .expected = {}}}));
  const RepositoryView view =
      ViewOf(*repository_, txn::AwaitSnapshot(repository_->transactions()).value()).value();

  const ImportedRefs page =
      ReadImportedRefs(view, ReadSettings(view).value()->hidden_from_fetches, "", 1).value();

  EXPECT_THAT(page.refs, testing::ElementsAre(testing::Key("refs/heads/a")));
  EXPECT_EQ(page.next, "refs/heads/z");
}

TEST_F(LayerTest, AConfigurationIsBounded) {
  const auto set = [this](int number, std::size_t values) {
    return CodeOf(Configure(services(), ann_, *repository_,
                            {{.name = "tool.v" + std::to_string(number),
                              .values = std::vector(values, std::string(4000, 'v')),
                              .expected = {}}}));
  };
  for (int number = 0; number < 4; ++number) {
    ASSERT_EQ(set(number, 256), "ok");
  }
  EXPECT_EQ(set(4, 256), "resource_exhausted");
  EXPECT_EQ(set(0, 0), "ok");
  EXPECT_EQ(set(4, 256), "ok");
}

TEST_F(LayerTest, CapitalsInTheNameOfAWebhookDoNotMatter) {
  ASSERT_TRUE(AddWebhook(services(), ann_, "Jenkins", {.url = "https://ci.example/"}));
  EXPECT_EQ(CodeOf(Redeliver(services(), ann_, "Jenkins", "team/tool", 0)), "ok");
  EXPECT_EQ(CodeOf(RemoveWebhook(services(), ann_, "JENKINS")), "ok");
}

}  // namespace
}  // namespace quorate::service
