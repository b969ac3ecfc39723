#include "objects/fetch_answer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "objects/testing/fetch_world.h"

namespace quorate::objects::fetch_world {
namespace {

const FetchLimits kHighLimits{
    .objects_max = 100'000, .clone_objects_max = 100'000, .bytes_max = 64 << 20};

class FetchAnswerTest : public testing::Test {
 protected:
  Result<std::string> Fetch(const git::FetchArguments& arguments) {
    const ForEachTag for_each_tag = [this](const VisitTag& visit) {
      for (const auto& tag : tags_) {
        visit(tag.first, tag.second);
      }
      return Ok();
    };
    return WholeAnswer(FetchAnswer::Plan(git::ObjectFormat::kSha1, arguments, objects_.NewSource(),
                                         for_each_tag, limits_));
  }
  // Returns what is sent to a client that wants and has these objects, and says that it is done.
  std::set<git::ObjectId> Sent(std::vector<git::ObjectId> wants, std::vector<git::ObjectId> haves) {
    return Parse(
               Fetch({.wants = std::move(wants), .haves = std::move(haves), .done = true}).value())
        .sent;
  }
  std::string Refusal(const git::FetchArguments& arguments) {
    const Result<std::string> answer = Fetch(arguments);
    return answer ? "answered" : std::string(CodeName(answer.error().code()));
  }

  Objects objects_;
  std::vector<std::pair<git::ObjectId, git::ObjectId>> tags_;
  FetchLimits limits_ = kHighLimits;
};

using testing::UnorderedElementsAre;

TEST_F(FetchAnswerTest, OneNewCommitBringsWhatChangedAndReadsNothingBesides) {
  const Files old{{"a/b", "1"}, {"c/d", "2"}, {"e", "3"}, {"module", "submodule"}};
  Files changed = old;
  changed["a/b"] = "4";
  const git::ObjectId before = objects_.Commit(old, {}, 1);
  const git::ObjectId after = objects_.Commit(changed, {before}, 2);

  const std::set<git::ObjectId> sent = Sent({after}, {before});

  EXPECT_THAT(sent, UnorderedElementsAre(after, objects_.Tree(changed), objects_.Tree({{"b", "4"}}),
                                         objects_.Add(git::ObjectType::kBlob, "4")));
  EXPECT_EQ(objects_.reads, 2 + 4 + 4);  // Commits, trees now and before, and what is sent.
}

// Comparing with each of the parents would need more than 100 GB.
TEST_F(FetchAnswerTest, ARepeatedParentIsComparedOnce) {
  Files files;
  for (int i = 0; i < 20'000; ++i) {
    files[std::to_string(i) + "/f"] = "1";
  }
  const git::ObjectId before = objects_.Commit(files, {}, 1);
  const git::ObjectId after = objects_.Commit({{"a", "1"}}, std::vector(100'000, before), 2);

  EXPECT_THAT(Sent({after}, {before}), testing::IsSupersetOf({after, objects_.Tree({{"a", "1"}})}));
}

TEST_F(FetchAnswerTest, NothingIsSentToWhoHasItAll) {
  const git::ObjectId before = objects_.Commit({{"a", "1"}}, {}, 1);
  const git::ObjectId after = objects_.Commit({{"a", "2"}}, {before}, 2);

  EXPECT_THAT(Sent({after}, {after}), UnorderedElementsAre());
  EXPECT_THAT(Sent({before}, {after}), UnorderedElementsAre());
}

TEST_F(FetchAnswerTest, ACommitWithTheSameFilesIsAlone) {
  const git::ObjectId before = objects_.Commit({{"a/b", "1"}}, {}, 1);
  const git::ObjectId after = objects_.Commit({{"a/b", "1"}}, {before}, 2);

  EXPECT_THAT(Sent({after}, {before}), UnorderedElementsAre(after));
}

// A program may write a whole history within one second.
TEST_F(FetchAnswerTest, AHistoryOfOneSecondIsNotReadToItsEnd) {
  git::ObjectId before = objects_.Commit({{"a", "1"}}, {}, 1);
  for (int i = 0; i < 300; ++i) {
    before = objects_.Commit({{"a", "1"}}, {before}, 1);
  }
  const git::ObjectId after = objects_.Commit({{"a", "1"}}, {before}, 1);

  EXPECT_THAT(Sent({after}, {before}), UnorderedElementsAre(after));
  EXPECT_LT(objects_.reads, 30);
}

TEST_F(FetchAnswerTest, AWantedTagIsSentWithItsChainAndWhatIsMissingBehind) {
  const git::ObjectId before = objects_.Commit({{"a", "1"}}, {}, 1);
  const git::ObjectId after = objects_.Commit({}, {before}, 2);
  const git::ObjectId inner = objects_.Tag(after, git::ObjectType::kCommit, "inner");
  const git::ObjectId outer = objects_.Tag(inner, git::ObjectType::kTag, "outer");

  EXPECT_THAT(Sent({outer}, {after}), UnorderedElementsAre(outer, inner));
  EXPECT_THAT(Sent({outer}, {before}),
              UnorderedElementsAre(outer, inner, after, objects_.Tree({})));
}

TEST_F(FetchAnswerTest, TagsOfWhatIsSentComeAlongIfTheyAreAskedFor) {
  const git::ObjectId before = objects_.Commit({}, {}, 1);
  const git::ObjectId after = objects_.Commit({}, {before}, 2);
  const git::ObjectId inner = objects_.Tag(after, git::ObjectType::kCommit, "inner");
  const git::ObjectId outer = objects_.Tag(inner, git::ObjectType::kTag, "outer");
  const git::ObjectId old = objects_.Tag(before, git::ObjectType::kCommit, "old");
  tags_ = {{old, before}, {outer, after}};
  git::FetchArguments arguments{.wants = {after}, .haves = {before}, .done = true};

  EXPECT_THAT(Parse(Fetch(arguments).value()).sent, UnorderedElementsAre(after));
  arguments.include_tag = true;
  EXPECT_THAT(Parse(Fetch(arguments).value()).sent, UnorderedElementsAre(after, inner, outer));
}

TEST_F(FetchAnswerTest, GitDecidesWhetherTheTagOfAComparedFileComesAlong) {
  const git::ObjectId before = objects_.Commit({{"a", "old"}}, {}, 1);
  const git::ObjectId after = objects_.Commit({{"a", "new"}}, {before}, 2);
  const auto tag_file = [this](const std::string& content) {
    const git::ObjectId blob = objects_.Add(git::ObjectType::kBlob, content);
    tags_ = {{objects_.Tag(blob, git::ObjectType::kBlob, "t"), blob}};
    return tags_.front().first;
  };
  const git::FetchArguments clone{.wants = {after}, .done = true, .include_tag = true};
  git::FetchArguments fetch = clone;
  fetch.haves = {before};

  tag_file("a signing key in no commit");
  EXPECT_EQ(Refusal(fetch), "answered");
  tag_file("old");
  EXPECT_EQ(Refusal(fetch), CodeName(Code::kInvalidArgument));
  const git::ObjectId tag = tag_file("new");
  EXPECT_EQ(Refusal(fetch), CodeName(Code::kInvalidArgument));
  EXPECT_TRUE(Parse(Fetch(clone).value()).sent.contains(tag));
  fetch.wants.push_back(tag);
  EXPECT_EQ(Refusal(fetch), "answered");
}

TEST_F(FetchAnswerTest, AParentThatClaimsToBeNewerIsNotReliedOn) {
  // The file comes with a commit that is dated after its children.
  const git::ObjectId base = objects_.Commit({}, {}, 5);
  const git::ObjectId late = objects_.Commit({{"a", "1"}}, {base}, 900);
  const git::ObjectId next = objects_.Commit({{"a", "1"}, {"b", "2"}}, {late}, 7);
  const git::ObjectId last = objects_.Commit({{"a", "1"}, {"b", "2"}, {"c", "3"}}, {next}, 800);

  const std::set<git::ObjectId> lacking =
      Without(objects_.Closure({last}), objects_.Closure({base}));
  EXPECT_EQ(Without(lacking, Sent({last}, {base})), std::set<git::ObjectId>());
}

TEST_F(FetchAnswerTest, AnyTypeMayBeWanted) {
  const git::ObjectId blob = objects_.Add(git::ObjectType::kBlob, "x");
  const git::ObjectId tree = objects_.Tree({{"a", "x"}});
  const git::ObjectId tag = objects_.Tag(tree, git::ObjectType::kTree, "t");

  EXPECT_THAT(Sent({blob}, {}), UnorderedElementsAre(blob));
  EXPECT_THAT(Sent({tag}, {}), UnorderedElementsAre(tag, tree, blob));
  for (const auto filter : {git::FetchFilter::kBlobs, git::FetchFilter::kTreesAndBlobs}) {
    EXPECT_THAT(Parse(Fetch({.wants = {tree}, .done = true, .filter = filter}).value()).sent,
                UnorderedElementsAre(tree));
  }
}

TEST_F(FetchAnswerTest, WrongRequestsAreForGit) {
  const git::ObjectId blob = objects_.Add(git::ObjectType::kBlob, "x");
  const git::ObjectId commit = objects_.Commit({}, {}, 1);

  EXPECT_EQ(Refusal({.wants = {commit}, .haves = {blob}, .done = true}), "invalid_argument");
  EXPECT_EQ(Refusal({.wants = {}, .done = true}), "invalid_argument");
  EXPECT_EQ(Refusal({.wants = {objects_.unknown()}, .done = true}), "not_found");
}

TEST_F(FetchAnswerTest, GivingUpCostsNoMoreThanTheLimits) {
  std::vector<git::ObjectId> commits{objects_.Commit({}, {}, 1)};
  for (int i = 0; i < 100; ++i) {
    commits.push_back(objects_.Commit({{"a", std::to_string(i)}}, {commits.back()}, i));
  }
  limits_ = {.objects_max = 50, .clone_objects_max = 10, .bytes_max = 1 << 20};

  EXPECT_EQ(Refusal({.wants = {commits[100]}, .haves = {commits[1]}}), "resource_exhausted");
  EXPECT_EQ(std::exchange(objects_.reads, 0), 50 + 1);
  EXPECT_EQ(Refusal({.wants = {commits[100]}, .haves = {objects_.unknown()}, .done = true}),
            "resource_exhausted");
  EXPECT_EQ(std::exchange(objects_.reads, 0), 2 + 10 + 1);
  EXPECT_EQ(Refusal({.wants = {commits[100]}, .haves = {commits[90]}, .done = true}), "answered");
  limits_.bytes_max = 1000;
  EXPECT_EQ(Refusal({.wants = {commits[100]}, .haves = {commits[90]}, .done = true}),
            "resource_exhausted");
}

TEST_F(FetchAnswerTest, AShallowClientGetsOnlyWhatChangedSinceItsCommit) {
  const git::ObjectId old =
      objects_.Commit({{"a/b", "1"}, {"c", "2"}}, {objects_.Commit({}, {}, 1)}, 2);
  const Files files{{"a/b", "1"}, {"c", "4"}};
  const git::ObjectId tip = objects_.Commit(files, {objects_.Commit({{"c", "3"}}, {old}, 3)}, 4);

  const Answer answer = Parse(
      Fetch({.wants = {tip}, .haves = {old}, .shallows = {old}, .depth = 1, .done = true}).value());

  EXPECT_THAT(answer.shallow, UnorderedElementsAre(tip));
  EXPECT_THAT(answer.sent, UnorderedElementsAre(tip, objects_.Tree(files),
                                                objects_.Add(git::ObjectType::kBlob, "4")));
}

TEST_F(FetchAnswerTest, ACutCommitIsComparedWithItsParentAmongManyHaves) {
  std::vector<git::ObjectId> haves;
  for (const char* content : {"1", "2", "3", "4", "5"}) {
    haves.push_back(objects_.Commit({{"a", content}}, {}, 1));
  }
  const git::ObjectId tip = objects_.Commit({{"a", "5"}}, {haves.back()}, 2);

  EXPECT_THAT(Parse(Fetch({.wants = {tip}, .haves = haves, .depth = 1, .done = true}).value()).sent,
              UnorderedElementsAre(tip));
}

TEST_F(FetchAnswerTest, AHaveWithAnEarlyDateStillCoversItsHistory) {
  const git::ObjectId base = objects_.Commit({}, {objects_.Commit({{"a", "1"}}, {}, 100)}, 101);
  const git::ObjectId tip = objects_.Commit({}, {base}, 102);

  EXPECT_THAT(Sent({tip}, {objects_.Commit({}, {base}, 1)}), UnorderedElementsAre(tip));
}

TEST_F(FetchAnswerTest, ARebasedOrRestoredLargeFileIsNotSentAgain) {
  const Files old{{"a", std::string(300'000, 'x')}};
  const Files changed{{"a", std::string(300'000, 'y')}};
  const git::ObjectId base = objects_.Commit(old, {}, 1);
  const git::ObjectId topic = objects_.Commit(changed, {base}, 2);
  const git::ObjectId rebased = objects_.Commit(changed, {base}, 3);
  const git::ObjectId reverted = objects_.Commit(old, {topic}, 3);
  limits_.is_large = true;

  EXPECT_THAT(Sent({rebased}, {topic}), UnorderedElementsAre(rebased));
  EXPECT_THAT(Sent({reverted}, {topic}), UnorderedElementsAre(reverted));
  // A shallow client never had the old file.
  EXPECT_EQ(
      Parse(
          Fetch({.wants = {reverted}, .haves = {topic}, .shallows = {topic}, .done = true}).value())
          .sent,
      objects_.Closure({reverted}, {reverted}));
}

TEST_F(FetchAnswerTest, ATaggedTreeBringsNoFileThatTheClientHas) {
  const std::string large(300'000, 'x');
  const git::ObjectId first = objects_.Commit({{"a", large}, {"b", "1"}}, {}, 1);
  const git::ObjectId second = objects_.Commit({{"b", "1"}}, {first}, 2);
  const git::ObjectId tree = objects_.Tree({{"a", large}});
  const git::ObjectId tag = objects_.Tag(tree, git::ObjectType::kTree, "t");

  EXPECT_THAT(Sent({tag}, {first}), UnorderedElementsAre(tag, tree));
  limits_.is_large = true;
  EXPECT_THAT(Sent({tag}, {second}), UnorderedElementsAre(tag, tree));
}

TEST_F(FetchAnswerTest, ATaggedFileIsSentOnlyToAClientThatMayLackIt) {
  const std::string large(300'000, 'x');
  const git::ObjectId blob = objects_.Add(git::ObjectType::kBlob, large);
  const git::ObjectId tag = objects_.Tag(blob, git::ObjectType::kBlob, "t");
  const git::ObjectId with = objects_.Commit({{"a", large}}, {}, 1);
  const git::ObjectId without = objects_.Commit({{"a", "1"}}, {}, 1);
  const git::FetchArguments partial{
      .wants = {tag}, .haves = {with}, .done = true, .filter = git::FetchFilter::kBlobs};
  limits_.is_large = true;

  EXPECT_THAT(Sent({tag}, {with}), UnorderedElementsAre(tag));
  EXPECT_THAT(Sent({tag}, {without}), UnorderedElementsAre(tag, blob));
  EXPECT_THAT(Sent({tag, blob}, {with}), UnorderedElementsAre(tag, blob));
  EXPECT_THAT(Parse(Fetch(partial).value()).sent, UnorderedElementsAre(tag, blob));
}

TEST_F(FetchAnswerTest, AShallowClientGetsNoCopyOfItsOldLargeFile) {
  Files files{{"a", std::string(300'000, 'x')}, {"b", "1"}};
  const git::ObjectId shallow = objects_.Commit(files, {}, 1);
  git::ObjectId have = shallow;
  for (int date = 2; date < 50; ++date) {
    have = objects_.Commit(files, {have}, date);
  }
  files["b"] = files["a"];
  const git::ObjectId tip = objects_.Commit(files, {have}, 50);
  limits_.is_large = true;

  const Answer answer =
      Parse(Fetch({.wants = {tip}, .haves = {have}, .shallows = {shallow}, .done = true}).value());

  EXPECT_THAT(answer.sent, UnorderedElementsAre(tip, objects_.Tree(files)));
}

TEST_F(FetchAnswerTest, DeepeningAHistoryThatIsNotWantedIsForGit) {
  const git::ObjectId other = objects_.Commit({}, {objects_.Commit({}, {}, 1)}, 2);

  EXPECT_EQ(Refusal({.wants = {objects_.Commit({}, {}, 3)},
                     .shallows = {other},
                     .depth = 1,
                     .is_relative = true,
                     .done = true}),
            "invalid_argument");
}

TEST_F(FetchAnswerTest, AMovedFolderIsNotSentAgain) {
  const std::string large(100'000, 'x');
  const git::ObjectId before = objects_.Commit({{"a/large", large}}, {}, 1);
  const git::ObjectId after = objects_.Commit({{"b/large", large}}, {before}, 2);

  EXPECT_THAT(Sent({after}, {before}),
              UnorderedElementsAre(after, objects_.Tree({{"b/large", large}})));
}

TEST_F(FetchAnswerTest, AChangedFileIsADeltaOnWhatTheClientHasIfItAllowsThat) {
  std::mt19937 random(1);
  std::string text(50'000, ' ');
  std::ranges::generate(text, [&random] { return static_cast<char>(random()); });
  const git::ObjectId before = objects_.Commit({{"a", text}}, {}, 1);
  git::FetchArguments arguments{.wants = {objects_.Commit({{"a", text + "more"}}, {before}, 2)},
                                .haves = {before}};

  EXPECT_GT(Fetch(arguments).value().size(), 50'000U);
  arguments.thin = true;
  EXPECT_LT(Fetch(arguments).value().size(), 1000U);
}

TEST_F(FetchAnswerTest, ALargeObjectThatMustBeCompressedNeedsItsMemory) {
  const git::ObjectId commit = objects_.Commit({{"a", std::string(17 << 20, 'x')}}, {}, 1);

  EXPECT_TRUE(NeedsMoreMemory(Fetch({.wants = {commit}, .depth = 1, .done = true}).error()));
  limits_.memory_max *= 2;
  EXPECT_EQ(Refusal({.wants = {commit}, .depth = 1, .done = true}), "answered");
}

TEST_F(FetchAnswerTest, PlanningEndsWhenItIsCancelled) {
  const std::stop_source gone;
  gone.request_stop();
  limits_.cancelled = gone.get_token();

  EXPECT_EQ(Refusal({.wants = {objects_.Commit({}, {}, 1)}, .done = true}), "cancelled");
}

TEST_F(FetchAnswerTest, ProgressIsToldUnlessItIsNotWanted) {
  git::FetchArguments arguments{.wants = {objects_.Commit({}, {}, 1)}, .done = true};

  EXPECT_THAT(Fetch(arguments).value(), testing::HasSubstr("\2Enumerating objects: 2, done.\n"));
  arguments.no_progress = true;
  EXPECT_THAT(Fetch(arguments).value(), testing::Not(testing::HasSubstr("Enumerating")));
}

class RandomHistoryTest : public testing::TestWithParam<unsigned> {
 protected:
  std::mt19937 random_{GetParam()};
  Objects objects_;

  std::set<git::ObjectId> Sent(const std::vector<git::ObjectId>& wants,
                               const std::vector<git::ObjectId>& haves) {
    return Parse(WholeAnswer(FetchAnswer::Plan(git::ObjectFormat::kSha1,
                                               {.wants = wants, .haves = haves, .done = true},
                                               objects_.NewSource(), nullptr, kHighLimits))
                     .value())
        .sent;
  }
};

TEST_P(RandomHistoryTest, NothingThatAClientLacksIsLeftOut) {
  const History history(objects_, random_, {.skewed = GetParam() % 2 == 1}, 40);
  for (int i = 0; i < 8; ++i) {
    const std::vector<git::ObjectId> wants = history.Some(random_, 1 + random_() % 3);
    const std::vector<git::ObjectId> haves = history.Some(random_, random_() % 4);
    const std::set<git::ObjectId> all = objects_.Closure(wants);
    const std::set<git::ObjectId> lacking = Without(all, objects_.Closure(haves));

    const std::set<git::ObjectId> sent = Sent(wants, haves);

    EXPECT_EQ(Without(lacking, sent), std::set<git::ObjectId>());
    EXPECT_EQ(Without(sent, all), std::set<git::ObjectId>());
  }
}

TEST_P(RandomHistoryTest, WithoutSkewNoCommitIsSentInVain) {
  const History history(objects_, random_, {}, 40);
  for (int i = 0; i < 8; ++i) {
    const std::vector<git::ObjectId> wants = history.Some(random_, 1 + random_() % 3);
    const std::vector<git::ObjectId> haves = history.Some(random_, 1 + random_() % 3);

    EXPECT_EQ(objects_.CommitsOf(Sent(wants, haves)),
              objects_.CommitsOf(Without(objects_.Closure(wants), objects_.Closure(haves))));
  }
}

TEST_P(RandomHistoryTest, WhereFilesAreNeverTheSameAgainNothingIsSentInVain) {
  const History history(objects_, random_, {.merges = false, .deletes = false}, 40);
  for (int i = 0; i < 8; ++i) {
    const std::vector<git::ObjectId> wants = history.Some(random_, 1);
    const std::vector<git::ObjectId> haves = history.Some(random_, 2);

    EXPECT_EQ(Sent(wants, haves), Without(objects_.Closure(wants), objects_.Closure(haves)));
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomHistoryTest, testing::Range(1U, 13U));

}  // namespace
}  // namespace quorate::objects::fetch_world
