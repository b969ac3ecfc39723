// Random clients fetch random histories from a real store, and from `git upload-pack` on the same objects.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "objects/fetch_answer.h"
#include "objects/testing/fetch_world.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects::fetch_world {
namespace {

// The files of a History have this size, or one or two bytes more.
constexpr std::size_t kSmallestFileBytes = 364;

std::string RenderRequest(git::ObjectFormat format, const git::FetchArguments& arguments) {
  std::vector<std::string> options = {"no-progress", "include-tag"};
  if (arguments.thin) {
    options.emplace_back("thin-pack");
  }
  if (arguments.offset_deltas) {
    options.emplace_back("ofs-delta");
  }
  if (arguments.is_relative) {
    options.emplace_back("deepen-relative");
  }
  std::string body;
  std::string capabilities;
  if (arguments.v0) {
    const std::vector<std::string> acks = {"filter", "filter multi_ack",
                                           "filter multi_ack_detailed"};
    options.push_back(acks.at(static_cast<std::size_t>(arguments.v0->acks)));
    options.emplace_back(arguments.v0->no_done ? "no-done" : "agent=test");
    options.emplace_back(arguments.band_bytes == 0     ? "agent=test"
                         : arguments.band_bytes < 1000 ? "side-band"
                                                       : "side-band-64k");
    std::ranges::for_each(options,
                          [&](const std::string& option) { capabilities += " " + option; });
  } else {
    git::AppendPacket(body, "command=fetch");
    git::AppendPacket(body, "object-format=" + std::string(git::FormatName(format)));
    git::AppendDelimiter(body);
    std::ranges::for_each(options,
                          [&](const std::string& option) { git::AppendPacket(body, option); });
  }
  const auto append = [&](const std::string& word, const std::vector<git::ObjectId>& ids) {
    for (const git::ObjectId& id : ids) {
      git::AppendPacket(body, word + id.ToHex() + std::exchange(capabilities, ""));
    }
  };
  append("want ", arguments.wants);
  append("shallow ", arguments.shallows);
  if (arguments.depth > 0) {
    git::AppendPacket(body, "deepen " + std::to_string(arguments.depth));
  }
  if (arguments.filter != git::FetchFilter::kNone) {
    const std::vector<std::string> filters = {
        "blob:limit=" + std::to_string(kSmallestFileBytes + 1), "blob:none", "tree:0"};
    git::AppendPacket(body, "filter " + filters.at(static_cast<std::size_t>(arguments.filter) - 1));
  }
  body += arguments.v0 ? "0000" : "";
  if (!arguments.v0 || arguments.v0->negotiates) {
    append("have ", arguments.haves);
    body += arguments.done ? "0008done" : "";
    body += arguments.done && arguments.v0 ? "" : "0000";
  }
  return body;
}

int CountReady(std::string_view head) {
  int count = 0;
  while (!head.empty()) {
    const std::string_view line = git::TakePacket(head).value()->payload;
    count += line.ends_with("ready\n") || line.ends_with("continue\n") ? 1 : 0;
  }
  return count;
}

std::string WithFirstAckOnly(std::string_view head) {
  std::string kept;
  bool has_ack = false;
  while (!head.empty()) {
    const std::string_view before = head;
    if (!git::TakePacket(head).value()->payload.starts_with("ACK") ||
        !std::exchange(has_ack, true)) {
      kept += before.substr(0, before.size() - head.size());
    }
  }
  return kept;
}

class FetchLikeGitTest : public ObjectStoreFixture {
 protected:
  struct Client {
    std::set<git::ObjectId> objects{};
    std::set<git::ObjectId> shallow{};
    std::vector<git::ObjectId> tips{};
    git::FetchFilter filter = git::FetchFilter::kNone;
    bool may_be_shallow = true;
  };

  FetchLikeGitTest() {
    options_.indexed_objects_min = 1;
    Reopen();
  }

  std::size_t Below(std::size_t n) { return random_numbers_() % n; }

  void GiveToGit(const History& history) {
    tag_ = objects_.Tag(history.commits[20], git::ObjectType::kCommit, "v1");
    tagged_ = history.commits[20];
    repo_.Output({"index-pack", "--stdin", "--strict"}, objects_.Pack());
    repo_.Output({"update-ref", "refs/tags/v1", tag_.ToHex()});
    // Git deepens only the histories that references reach.
    std::vector<std::string> merge = {"commit-tree", "-m", "all",
                                      objects_.Tree(history.files[0]).ToHex()};
    for (const git::ObjectId& commit : history.commits) {
      merge.insert(merge.end(), {"-p", commit.ToHex()});
    }
    repo_.Output({"update-ref", "refs/heads/all",
                  repo_.Run(merge, "").out.substr(0, git::HexSize(GetParam()))});
  }

  // Git makes a thin pack of these commits.
  void Push(const History& history, std::size_t begin, std::size_t end) {
    std::string tips;
    for (std::size_t i = begin; i < end; ++i) {
      tips += (history.commits[i] == tagged_ ? tag_ : history.commits[i]).ToHex() + "\n";
    }
    std::vector<std::string> command = {"pack-objects", "--revs", "--thin", "--stdout",
                                        "--threads=1"};
    if (Below(4) > 0) {
      command.emplace_back("--delta-base-offset");
    }
    Install(repo_.Run(command, tips + "--not\n" + pushed_).out);
    pushed_ += tips;
  }

  // The oldest commits end in one pack with a commit-graph, the newest stay in memory.
  void Fill(const History& history) {
    GiveToGit(history);
    for (std::size_t end = 5; end <= history.commits.size(); end += 5) {
      Push(history, end - 5, end);
      ASSERT_TRUE(end > 30 || store_->Flush());
      if (end == 20) {
        ASSERT_TRUE(store_->Repack({.durable = newest_,
                                    .tips = {history.commits.begin(), history.commits.begin() + 20},
                                    .everything = true}));
      }
    }
  }

  git::FetchArguments Choose(const History& history, const Client& client) {
    git::FetchArguments arguments{.wants = history.Some(random_numbers_, 1 + Below(2)),
                                  .haves = client.tips,
                                  .shallows = {client.shallow.begin(), client.shallow.end()},
                                  .depth = static_cast<std::uint32_t>(
                                      !client.may_be_shallow || Below(3) == 0 ? 0 : 1 + Below(9)),
                                  .done = Below(2) == 0,
                                  .thin = Below(4) > 0,
                                  .offset_deltas = Below(2) == 0,
                                  .filter = client.filter};
    if (arguments.depth > 0 && Below(client.shallow.empty() ? 8 : 2) == 0) {
      arguments.is_relative = Below(2) == 0;
      if (arguments.is_relative) {
        arguments.wants.insert(arguments.wants.end(), client.tips.begin(), client.tips.end());
      } else {
        arguments.depth = git::kInfiniteDepth;
      }
    }
    if (Below(5) == 0) {
      arguments.wants.push_back(tag_);
    }
    if (Below(3) == 0) {
      arguments.haves.insert(
          arguments.haves.begin() + static_cast<std::ptrdiff_t>(Below(client.tips.size() + 1)),
          objects_.unknown());
    }
    if (Below(2) == 0) {
      arguments.v0 = {.acks = static_cast<git::V0Choices::Acks>(Below(3)),
                      .no_done = Below(2) == 0,
                      .negotiates = Below(8) > 0};
      arguments.band_bytes = Below(3) * 900;
    }
    return arguments;
  }

  Answer Read(const std::string& body, const Client& client, bool thin) {
    return Parse(body, GetParam(),
                 [&](const git::ObjectId& id, std::size_t) -> Result<git::Object> {
                   return thin && client.objects.contains(id) ? Result<git::Object>(objects_.At(id))
                                                              : Error(Code::kNotFound, "");
                 });
  }
  std::string Ours(const std::string& request, bool v0) {
    const std::string_view v2 = std::string_view(request).substr(request.find("0001") + 4);
    const git::FetchArguments parsed =
        (v0 ? git::ParseV0Fetch(GetParam(), request) : git::ParseFetchArguments(GetParam(), v2))
            .value();
    const ForEachTag for_each_tag = [this](const VisitTag& visit) {
      visit(tag_, tagged_);
      return Ok();
    };
    return WholeAnswer(FetchAnswer::Plan(GetParam(), parsed, store_->NewFetchSource(), for_each_tag,
                                         limits_),
                       1 + Below(3000))
        .value();
  }
  std::string Theirs(const std::string& request, bool v0) {
    const std::string version = v0 ? "0" : "2";
    return repo_
        .Run({"-c", "uploadpack.allowAnySHA1InWant=true", "-c", "uploadpack.allowFilter=true", "-c",
              "alias.serve=!GIT_PROTOCOL=version=" + version + " git upload-pack --stateless-rpc .",
              "serve"},
             request)
        .out;
  }

  // In protocol 2, Git 2.39 acknowledges the parent of an earlier have, and Git 2.47 does not.
  std::string WithoutImpliedAcks(std::string head, const git::FetchArguments& arguments) {
    std::string earlier;
    for (const git::ObjectId& have : arguments.haves) {
      std::string ack;
      git::AppendPacket(ack, "ACK " + have.ToHex() + "\n");
      const bool is_implied = earlier.contains("\nparent " + have.ToHex());
      if (const std::size_t at = head.find(ack);
          !arguments.v0 && is_implied && at != std::string::npos) {
        head.erase(at, ack.size());
      }
      if (have != objects_.unknown()) {
        earlier += objects_.At(have).content;
      }
    }
    return head;
  }

  void Fetch(const History& history, Client& client, bool skewed) {
    const git::FetchArguments arguments = Choose(history, client);
    const std::string request = RenderRequest(GetParam(), arguments);
    SCOPED_TRACE(request);
    const Answer ours = Read(Ours(request, arguments.v0.has_value()), client, arguments.thin);
    // Git builds deltas on objects that a partial clone has left out.
    const auto any_base = [this](const git::ObjectId& id, std::size_t) {
      return Result<git::Object>(objects_.At(id));
    };
    const Answer theirs = Parse(Theirs(request, arguments.v0.has_value()), GetParam(), any_base);

    // With skewed dates Git's search depends on the order of the wants, and may miss a common commit.
    if (skewed && CountReady(ours.head) > CountReady(theirs.head)) {
      return;
    }
    // Without multi_ack Git repeats its one acknowledgement for the parents of that commit.
    const bool acks_once = arguments.v0 && arguments.v0->acks == git::V0Choices::Acks::kSingle;
    EXPECT_EQ(
        WithoutImpliedAcks(ours.head, arguments),
        WithoutImpliedAcks(acks_once ? WithFirstAckOnly(theirs.head) : theirs.head, arguments));
    EXPECT_EQ(ours.shallow, theirs.shallow);
    EXPECT_EQ(ours.unshallow, theirs.unshallow);
    EXPECT_EQ(Without(Without(theirs.sent, ours.sent), client.objects), std::set<git::ObjectId>());
    EXPECT_EQ(Without(Without(ours.sent, theirs.sent), client.objects), std::set<git::ObjectId>());
    if (!skewed) {
      // Git may send more: it forgets a have that is the parent of a shallow have.
      EXPECT_EQ(objects_.CommitsOf(Without(ours.sent, theirs.sent)), std::set<git::ObjectId>());
    }
    if (!ours.pack.empty()) {
      Accept(ours, arguments.wants, client);
    }
  }

  // The client's own check of connectivity.
  void Accept(const Answer& answer, const std::vector<git::ObjectId>& wants, Client& client) {
    client.objects.insert(answer.sent.begin(), answer.sent.end());
    client.shallow.insert(answer.shallow.begin(), answer.shallow.end());
    client.shallow = Without(client.shallow, answer.unshallow);
    for (const git::ObjectId& id : wants) {
      const git::ObjectId tip = id == tag_ ? tagged_ : id;
      if (!std::ranges::contains(client.tips, tip)) {
        client.tips.push_back(tip);
      }
    }
    for (const git::ObjectId& id :
         Without(objects_.Closure(client.tips, client.shallow), client.objects)) {
      const git::ObjectType type = objects_.At(id).type;
      EXPECT_TRUE(
          (type == git::ObjectType::kBlob && client.filter != git::FetchFilter::kNone) ||
          (type == git::ObjectType::kTree && client.filter == git::FetchFilter::kTreesAndBlobs))
          << id.ToHex();
    }
  }

  void Seed(unsigned seed) {
    random_numbers_.seed(seed + static_cast<unsigned>(GetParam()) * 1000 +
                         static_cast<unsigned>(GTEST_FLAG_GET(random_seed)) * 10'000);
  }
  git::FetchFilter ChooseFilter() {
    return static_cast<git::FetchFilter>(Below(2) == 0 ? 0 : Below(4));
  }

  void Play(unsigned seed, bool skewed) {
    Seed(seed);
    const History history(objects_, random_numbers_, {.skewed = skewed}, 40);
    Fill(history);
    for (int clients = 0; clients < 12 && !HasFailure(); ++clients) {
      Client client{.filter = ChooseFilter()};
      for (int fetches = 0; fetches < 5 && !HasFailure(); ++fetches) {
        Fetch(history, client, skewed);
      }
    }
  }

  // Pushes more than `kept`, so that kept objects are deltas on others. Then removes those.
  void PushAndPrune(const History& history, const History& kept, std::size_t begin) {
    Push(history, begin, kept.commits.size() + 10);
    std::vector<git::ObjectId> tips = kept.commits;
    tips.push_back(tag_);
    const std::unique_ptr<DropPlan> plan = store_->PlanDrop({.tips = tips}).value();
    newest_ = newest_.Next();
    ASSERT_TRUE(store_->Drop(newest_, plan->names()));
    pushed_.resize(pushed_.size() - 10 * (git::HexSize(GetParam()) + 1));
  }

  // The store grows in stages. A clone that cannot use the bitmaps fails.
  void PlayWithBitmaps(unsigned seed, bool skewed) {
    Seed(seed);
    options_.unpack_objects_max = 40;
    Reopen();
    const History history(objects_, random_numbers_, {.skewed = skewed}, 230);
    GiveToGit(history);
    History known = history;
    for (std::size_t begin = 0, end = 120; end <= 220 && !HasFailure();
         begin = end, end += 3 + Below(30)) {
      known.commits.assign(history.commits.begin(),
                           history.commits.begin() + static_cast<std::ptrdiff_t>(end));
      const Lsn before = newest_;
      Below(3) == 0 ? PushAndPrune(history, known, begin) : Push(history, begin, end);
      if (begin == 0 || Below(4) > 0) {
        ASSERT_TRUE(store_->Repack({.durable = Below(2) == 0 ? newest_ : before,
                                    .tips = known.commits,
                                    .everything = Below(4) == 0}));
      }
      for (int clients = 0; clients < 5; ++clients) {
        Client client{.filter = ChooseFilter(), .may_be_shallow = Below(2) == 0};
        for (int fetches = 0; fetches < 3 && !HasFailure(); ++fetches) {
          limits_ = {.objects_max = 100'000,
                     .clone_objects_max = 0,
                     .compared_commits_max = static_cast<std::uint32_t>(Below(20)),
                     .bytes_per_known_commit = 1U << Below(10),
                     .is_large = true};
          Fetch(known, client, skewed);
        }
      }
    }
  }

  FetchLimits limits_{.clone_objects_max = 1000};
  std::string pushed_;  // One name in each line.
  std::mt19937 random_numbers_;
  Objects objects_{GetParam()};
  git::GitRepo repo_{GetParam()};
  git::ObjectId tag_;
  git::ObjectId tagged_;
};

// --gtest_random_seed=N plays other histories.
TEST_P(FetchLikeGitTest, WithDatesInOrder) {
  Play(1, /*skewed=*/false);
}

TEST_P(FetchLikeGitTest, WithSkewedDates) {
  Play(2, /*skewed=*/true);
}

TEST_P(FetchLikeGitTest, WithBitmapsRepacksAndPruning) {
  PlayWithBitmaps(3, /*skewed=*/false);
}

TEST_P(FetchLikeGitTest, WithBitmapsAndSkewedDates) {
  PlayWithBitmaps(4, /*skewed=*/true);
}

// Each file would cost unpacking the large one.
TEST_P(FetchLikeGitTest, SmallDeltasOnAHugeFileAreLeftToGit) {
  git::PackBuilder pack(GetParam());
  const git::ObjectId huge = pack.Blob(std::string(17 << 20, 'x'));
  const git::ObjectId commit = pack.Commit(
      {.tree = pack.Tree({{"100644", "a", pack.OffsetDelta(huge, "xx")}}), .parents = {}});
  Install(pack.Finish());

  const auto answer = FetchAnswer::Plan(GetParam(), {.wants = {commit}, .depth = 1, .done = true},
                                        store_->NewFetchSource(), nullptr, {});

  EXPECT_EQ(answer.error().code(), Code::kInvalidArgument);
}

INSTANTIATE_TEST_SUITE_P(Formats, FetchLikeGitTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects::fetch_world
