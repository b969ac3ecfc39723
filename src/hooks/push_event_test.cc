#include "hooks/push_event.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "git/testing/pack_builder.h"

namespace quorate::hooks {
namespace {

using git::ObjectId;
using git::ObjectType;
using Names = std::vector<std::string>;

class PushEventTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kLarge = 9'000'000;

  ObjectId Add(ObjectType type, const std::string& content) {
    const ObjectId id = git::IdOf(git::ObjectFormat::kSha1, type, content);
    objects_.emplace(id, git::Object{.type = type, .content = content});
    return id;
  }
  ObjectId Tree(const std::vector<git::TreeItem>& items) {
    return Add(ObjectType::kTree, git::TreeContent(items));
  }
  ObjectId TreeWith(const std::string& file, const std::string& mode = "100644") {
    return Tree({{.mode = mode, .name = file, .id = Add(ObjectType::kBlob, "text")}});
  }
  ObjectId CommitOf(const ObjectId& tree, const std::vector<ObjectId>& parents = {},
                    const std::string& message = "message") {
    return Add(ObjectType::kCommit,
               git::CommitContent({.tree = tree,
                                   .parents = parents,
                                   .message = message,
                                   .identity = fmt::format("{} {} +0000", person_, date_)}));
  }
  ObjectId Commit(const std::string& message, const std::vector<ObjectId>& parents = {}) {
    return CommitOf(TreeWith(message), parents, message);
  }
  // Returns the last one. Dates rise by `step`.
  ObjectId Chain(ObjectId parent, int count, std::uint64_t step) {
    for (int i = 0; i < count; ++i) {
      date_ += step;
      parent = Commit(std::to_string(i), {parent});
    }
    return parent;
  }

  // The parser throws unless the event is JSON in valid UTF-8.
  nlohmann::json Event(const std::optional<ObjectId>& before,
                       const std::optional<ObjectId>& after) {
    push_.before = before;
    push_.after = after;
    reads_ = 0;
    const std::string text = RenderPushEvent(
        push_, [this](const ObjectId& id, std::uint64_t size_max) { return Find(id, size_max); });
    EXPECT_LT(text.size(), 8U << 20U);
    return nlohmann::json::parse(text);
  }
  static Names Messages(const nlohmann::json& event) {
    Names messages;
    for (const nlohmann::json& commit : event["commits"]) {
      messages.push_back(commit["message"]);
    }
    return messages;
  }

  Result<std::optional<git::Object>> Find(const ObjectId& id, std::uint64_t size_max) {
    ++reads_;
    const auto found = objects_.find(id);
    if (found == objects_.end()) {
      return std::optional<git::Object>();
    }
    if (found->second.content.size() > size_max) {
      return Error(Code::kResourceExhausted, "too large");
    }
    return std::optional(found->second);
  }

  std::map<ObjectId, git::Object> objects_;
  std::size_t reads_ = 0;
  std::string person_ = "Ann <ann@example.org>";
  std::uint64_t date_ = 1'700'000'000;
  PushedRef push_{.server_url = "https://git.example.org",
                  .repository = "team/tool",
                  .repository_id = 7,
                  .ref = "refs/heads/topic",
                  .default_branch = "refs/heads/main",
                  .actor = "ann/laptop"};
};

TEST_F(PushEventTest, ADateOutOfRangeBecomesThatOf1970) {
  EXPECT_EQ(Event({}, Commit("a"))["head_commit"]["timestamp"], "2023-11-14T22:13:20Z");
  for (const std::uint64_t date : {1'700'000'000'000UL, 1'700'000'000'000'000'000UL, ~0UL}) {
    date_ = date;
    EXPECT_EQ(Event({}, Commit("a"))["head_commit"]["timestamp"], "1970-01-01T00:00:00Z");
  }
}

TEST_F(PushEventTest, BytesThatAreNotUtf8AreReplaced) {
  person_ = "Ren\xe9 <\xff>";
  push_.ref = "refs/heads/\xfe";
  const nlohmann::json event = Event({}, Commit("caf\xe9"));
  EXPECT_EQ(event["ref"], "refs/heads/\uFFFD");
  EXPECT_EQ(event["head_commit"]["added"], Names{"caf\uFFFD"});
  EXPECT_EQ(event["head_commit"]["author"]["name"], "Ren\uFFFD");
}

TEST_F(PushEventTest, LargeObjectsCostOnlyDetails) {
  const std::string large(kLarge, 'x');
  const ObjectId large_commit = CommitOf(TreeWith("a"), {}, large);
  for (const ObjectId& after : {Add(ObjectType::kBlob, large), large_commit,
                                Commit("child", {large_commit}), CommitOf(TreeWith(large))}) {
    const nlohmann::json event = Event({}, after);
    EXPECT_EQ(event["after"], after.ToHex());
    EXPECT_EQ(event["truncated"], true);
  }
  const nlohmann::json event = Event(large_commit, Commit("child", {large_commit}));
  EXPECT_EQ(Messages(event), Names{"child"});
  EXPECT_EQ(event["forced"], false);
}

TEST_F(PushEventTest, DamagedObjectsCostOnlyDetails) {
  const ObjectId parent = Commit("parent");
  const ObjectId child = Commit("child", {parent});
  objects_.erase(TreeWith("parent"));
  EXPECT_EQ(Event(parent, child)["head_commit"]["added"], Names{});
  objects_.at(parent).content = "garbage";
  EXPECT_EQ(Messages(Event({}, child)), Names{"child"});
  EXPECT_EQ(Event({}, child)["truncated"], true);
}

TEST_F(PushEventTest, RepeatedFoldersAreCutOff) {
  for (ObjectId tree : {TreeWith(std::string(100, '\1')), Tree({})}) {
    for (int level = 0; level < 40; ++level) {
      tree = Tree(
          {{.mode = "40000", .name = "a", .id = tree}, {.mode = "40000", .name = "b", .id = tree}});
    }
    EXPECT_EQ(Event({}, CommitOf(tree))["truncated"], true);
    EXPECT_LT(reads_, 60'000U);
  }
}

TEST_F(PushEventTest, DeepFoldersAreCutOff) {
  ObjectId tree = TreeWith("file");
  for (int level = 0; level < 20'000; ++level) {
    tree = Tree({{.mode = "40000", .name = "a", .id = tree}});
  }
  EXPECT_EQ(Event({}, CommitOf(tree))["truncated"], true);
}

TEST_F(PushEventTest, TextIsBoundedAndTheNewestCommitKeepsIt) {
  person_ = std::string(100'000, '\2') + " <a>";
  ObjectId tip = Commit("first");
  for (int i = 0; i < 100; ++i) {
    tip = CommitOf(TreeWith("a"), {tip}, std::string(20'000, '\1'));
  }
  const nlohmann::json event = Event({}, tip);
  EXPECT_EQ(event["commits"].size(), 101U);
  EXPECT_EQ(event["head_commit"]["message"], std::string(16 << 10, '\1'));
  EXPECT_EQ(event["truncated"], true);
}

TEST_F(PushEventTest, ListsTheNewest2048Commits) {
  const ObjectId first = Commit("first");
  const nlohmann::json all = Event(first, Chain(first, 2048, 1));
  EXPECT_EQ(all["commits"].size(), 2048U);
  EXPECT_EQ(all["commits"][0]["added"], Names{"0"});
  EXPECT_EQ(all["truncated"], false);

  const ObjectId far = Chain(first, 12'000, 1);
  const nlohmann::json newest = Event(first, far);
  EXPECT_EQ(newest["commits"].size(), 2048U);
  EXPECT_EQ(newest["commits"].back()["id"], far.ToHex());
  EXPECT_EQ(newest["truncated"], true);
  EXPECT_EQ(newest["forced"], false);
  EXPECT_EQ(Event(far, first)["forced"], true);
}

TEST_F(PushEventTest, ATagOnAnOldCommitHasAHeadAndNoCommits) {
  push_.ref = "refs/tags/v1";
  const ObjectId old = Chain(Commit("first"), 10, 0);  // All in one second, as scripts make them.
  const ObjectId tip = Chain(old, 20, 0);
  push_.default_tip = tip;
  for (const ObjectId& commit : {old, tip}) {
    const nlohmann::json event =
        Event({}, Add(ObjectType::kTag, git::TagContent({.target = commit})));
    EXPECT_EQ(Messages(event), Names{});
    EXPECT_EQ(event["head_commit"]["id"], commit.ToHex());
    EXPECT_EQ(event["base_ref"], "refs/heads/main");
    EXPECT_EQ(event["truncated"], false);
  }
}

TEST_F(PushEventTest, ANewBranchListsWhatTheDefaultBranchLacks) {
  const ObjectId first = Commit("first");
  push_.default_tip = Commit("main", {first});
  const nlohmann::json event = Event({}, Commit("b", {Commit("a", {first})}));
  EXPECT_EQ(Messages(event), (Names{"a", "b"}));
  EXPECT_EQ(event["base_ref"], nullptr);
  push_.ref = "refs/heads/main";
  EXPECT_EQ(Messages(Event({}, push_.default_tip)), (Names{"first", "main"}));
}

TEST_F(PushEventTest, CommitsOfTheDefaultBranchAreNotDistinct) {
  const ObjectId first = Commit("first");
  const ObjectId topic = Commit("topic", {first});
  const ObjectId main = Commit("main", {first});
  push_.default_tip = main;
  const nlohmann::json event = Event(topic, Commit("merge", {topic, main}));
  ASSERT_EQ(Messages(event), (Names{"main", "merge"}));
  EXPECT_EQ(event["commits"][0]["distinct"], false);
  EXPECT_EQ(event["commits"][1]["distinct"], true);
}

TEST_F(PushEventTest, SaysWhetherThePushWasForced) {
  const ObjectId first = Commit("first");
  const ObjectId third = Chain(first, 2, 0);
  EXPECT_EQ(Event({}, first)["forced"], false);
  EXPECT_EQ(Event(first, {})["forced"], false);
  EXPECT_EQ(Event(first, third)["forced"], false);
  EXPECT_EQ(Event(third, first)["forced"], true);
  EXPECT_EQ(Event(third, Commit("amended", {first}))["forced"], true);
  objects_.erase(third);  // Pruned before the delivery.
  EXPECT_EQ(Event(third, first)["forced"], true);
  push_.ref = "refs/tags/v1";
  EXPECT_EQ(Event(first, Commit("later", {first}))["forced"], true);
}

TEST_F(PushEventTest, ALongRewriteIsForcedWhateverItsDates) {
  const ObjectId first = Commit("first");
  const ObjectId former = Chain(first, 3, 1);
  const ObjectId rebased = Chain(Commit("other", {first}), 10'100, 1);
  EXPECT_EQ(Event(former, rebased)["forced"], true);

  date_ -= 1'000'000;  // A wrong clock does not make a push forced.
  EXPECT_EQ(Event(former, Chain(former, 10'100, 1))["forced"], false);
}

TEST_F(PushEventTest, AMoveToAPrunedCommitCountsAsForced) {
  const ObjectId first = Commit("first");
  const ObjectId other = Commit("other");
  objects_.erase(other);
  EXPECT_EQ(Event(first, other)["forced"], true);
}

TEST_F(PushEventTest, AChangeOfModeIsAModification) {
  const ObjectId plain = CommitOf(TreeWith("run"));
  const nlohmann::json event = Event(plain, CommitOf(TreeWith("run", "100755"), {plain}));
  EXPECT_EQ(event["head_commit"]["modified"], Names{"run"});
}

TEST_F(PushEventTest, LinksAreEscaped) {
  push_.repository = "my team/c#";
  const nlohmann::json repository = Event({}, Commit("a"))["repository"];
  EXPECT_EQ(repository["clone_url"], "https://git.example.org/my%20team/c%23.git");
  EXPECT_EQ(repository["name"], "c#");
}

// The members that the Rust client octocrab does not declare optional.
TEST_F(PushEventTest, LinksLeadToTheChange) {
  const std::string page = "https://git.example.org/team/tool";
  const ObjectId first = Commit("a");
  const ObjectId second = CommitOf(TreeWith("b"), {first}, "second");
  const std::string compare =
      page + ".git/-/compare?rev=" + second.ToHex() + "&base=" + first.ToHex();
  EXPECT_EQ(Event(first, second)["commits"][0]["url"],
            page + ".git/-/commit?rev=" + second.ToHex());
  EXPECT_EQ(Event(first, second)["compare"], compare + "&direct=true");
  EXPECT_EQ(Event(first, {})["compare"], page);
  EXPECT_EQ(Event({}, TreeWith("a"))["compare"], page);
  push_.ref = "refs/heads/other";
  push_.default_tip = first;
  EXPECT_EQ(Event({}, second)["compare"], compare);
  EXPECT_EQ(Event({}, first)["compare"], page + ".git/-/commit?rev=" + first.ToHex());
}

TEST_F(PushEventTest, HasWhatTypedClientsRequire) {
  const ObjectId tree = TreeWith("a");
  const nlohmann::json event = Event(
      {}, Add(ObjectType::kCommit,
              fmt::format("tree {}\nauthor Ann <a@x> 1 +0000\ncommitter Bob <b@x> 2 +0000\n\nm",
                          tree.ToHex())));
  EXPECT_EQ(event["head_commit"]["tree_id"], tree.ToHex());
  EXPECT_EQ(event["head_commit"]["author"]["name"], "Ann");
  EXPECT_EQ(event["head_commit"]["committer"]["email"], "b@x");
  EXPECT_EQ(event["repository"]["url"], "https://git.example.org/team/tool");
  EXPECT_EQ(event["repository"]["id"], 7);
  EXPECT_EQ(event["repository"]["owner"]["login"], "team");
  EXPECT_EQ(event["sender"]["login"], "ann");
  for (const char* member :
       {"id", "node_id", "type", "site_admin", "gravatar_id", "url", "html_url", "avatar_url",
        "followers_url", "following_url", "gists_url", "starred_url", "subscriptions_url",
        "organizations_url", "repos_url", "events_url", "received_events_url"}) {
    EXPECT_TRUE(event["sender"].contains(member)) << member;
  }
}

}  // namespace
}  // namespace quorate::hooks
