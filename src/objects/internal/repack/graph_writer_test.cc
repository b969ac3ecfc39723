#include "objects/internal/repack/graph_writer.h"

#include <gtest/gtest.h>

#include "objects/internal/store/store_context.h"
#include "objects/query_source.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects::internal {
namespace {

class GraphWriterTest : public ObjectStoreFixture {
 protected:
  using Counts = std::pair<int, int>;  // Commits and filters.

  GraphWriterTest() {
    options_.indexed_objects_min = 1;
    Reopen();
    Push(10);
    Repack();
  }

  void Push(int commits) {
    for (; commits > 0; --commits) {
      const git::SmallPush push = Small(std::to_string(newest_.value), tips_);
      Install(push.pack);
      tips_ = {push.commit};
    }
  }
  void Repack() { store_->Repack({.durable = newest_, .tips = tips_}).value(); }
  static Counts CountsOf(const git::CommitGraph& graph) {
    return {static_cast<int>(graph.commits()), static_cast<int>(graph.filters())};
  }
  Counts Count() { return CountsOf(*store_->NewQuerySource()->commit_graph()); }
  std::string Folder() const { return root() + "/objects/info/commit-graphs"; }

  void WriteWithoutFilters() {
    ASSERT_TRUE(store_->Flush());
    const git::GitOutcome written = git::GitRepo(GetParam())
                                        .RunOver(store_->objects_directory(),
                                                 {"commit-graph", "write", "--stdin-commits",
                                                  "--no-changed-paths", "--split=replace"},
                                                 tips_.front().ToHex() + "\n");
    ASSERT_EQ(written.status, 0) << written.err;
  }

  std::vector<git::ObjectId> tips_;
};

TEST_P(GraphWriterTest, AGraphWithoutFiltersGetsThemWithoutAPush) {
  EXPECT_EQ(Count(), Counts(10, 10));
  WriteWithoutFilters();
  Reopen();
  EXPECT_EQ(Count(), Counts(10, 0));
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kWhenIdle);
  Repack();
  EXPECT_EQ(Count(), Counts(10, 10));
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);
}

TEST_P(GraphWriterTest, ALayerBelowANewOneGetsFiltersToo) {
  WriteWithoutFilters();
  Reopen();
  Push(2);
  Repack();
  EXPECT_EQ(Count(), Counts(12, 12));
  ExpectSound(tips_);
}

TEST_P(GraphWriterTest, AMissingGraphIsWrittenUnlessThereIsNoReference) {
  ASSERT_TRUE(files_.RemoveAll(Folder()));
  Reopen();
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kWhenIdle);
  ASSERT_TRUE(store_->Repack({.durable = newest_}));
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);
  Repack();
  EXPECT_EQ(Count(), Counts(10, 10));
}

TEST_P(GraphWriterTest, ManyNewCommitsAreAddedWithoutANewIndex) {
  const auto update = [this] {
    EXPECT_TRUE(store_->Flush());
    StoreContext context(root(), GetParam(), files_, children_, random_, options_);
    EXPECT_TRUE(GraphWriter(context).Update({.durable = newest_, .tips = tips_},
                                            /*without_dropped=*/false));
    return CountsOf(*context.graphs.Current());
  };
  Push(256);
  EXPECT_EQ(update(), Counts(10, 10));
  Push(1);
  EXPECT_EQ(update(), Counts(267, 267));
}

TEST_P(GraphWriterTest, ACancelledRunKeepsItsFinishedSlices) {
  WriteWithoutFilters();
  StoreContext context(root(), GetParam(), files_, children_, random_, options_);
  GraphWriter writer(context, /*filters_per_slice=*/3);
  std::stop_source stop;
  const auto on_step = [&stop](std::string_view line) {
    if (line.ends_with(" 4 commits")) {
      stop.request_stop();
    }
  };
  EXPECT_FALSE(writer.CompleteFilters(
      {.durable = newest_, .tips = tips_, .cancelled = stop.get_token(), .on_step = on_step}));
  EXPECT_EQ(CountsOf(*context.graphs.Current()), Counts(10, 6));
  EXPECT_TRUE(writer.IsIncomplete());
  EXPECT_TRUE(writer.CompleteFilters({.durable = newest_, .tips = tips_}));
  EXPECT_EQ(CountsOf(*context.graphs.Current()), Counts(10, 10));
}

TEST_P(GraphWriterTest, FiltersThatGitCannotComputeAreReportedOnceAndHoldUpNothing) {
  struct FailsFilters final : env::ChildLauncher {
    Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
      env::ChildOptions changed = options;
      if (options.limits.processor_seconds > 0) {
        changed.argv = {"false"};
      }
      return real.Launch(changed);
    }
    env::PosixChildLauncher real;
  } launcher;
  Push(2);
  ASSERT_TRUE(store_->Flush());
  StoreContext context(root(), GetParam(), files_, launcher, random_, options_);
  GraphWriter writer(context);
  EXPECT_TRUE(writer.Update({.durable = newest_, .tips = tips_}, /*without_dropped=*/true));
  EXPECT_EQ(CountsOf(*context.graphs.Current()), Counts(12, 10));
  EXPECT_FALSE(writer.CompleteFilters({.durable = newest_, .tips = tips_}));
  EXPECT_FALSE(writer.IsIncomplete());
  EXPECT_TRUE(writer.CompleteFilters({.durable = newest_, .tips = tips_}));
}

TEST_P(GraphWriterTest, ASliceThatTakesTooLongIsFollowedBySmallerOnes) {
  struct FailsLargeSlices final : env::ChildLauncher {
    Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
      env::ChildOptions changed = options;
      if (options.argv.back() == "--max-new-filters=20000") {
        changed.argv = {"false"};
        ++failed;
      }
      return real.Launch(changed);
    }
    env::PosixChildLauncher real;
    int failed = 0;
  } launcher;
  WriteWithoutFilters();
  StoreContext context(root(), GetParam(), files_, launcher, random_, options_);
  EXPECT_TRUE(GraphWriter(context).CompleteFilters({.durable = newest_, .tips = tips_}));
  EXPECT_EQ(CountsOf(*context.graphs.Current()), Counts(10, 10));
  EXPECT_EQ(launcher.failed, 1);
}

TEST_P(GraphWriterTest, ADroppedCommitLeavesTheGraphWithItsFilter) {
  const auto drop_tip = [this](std::vector<git::ObjectId> left) {
    newest_ = newest_.Next();
    ASSERT_TRUE(store_->Drop(newest_, tips_.front().raw()));
    tips_ = std::move(left);
    Repack();
  };
  drop_tip({store_->NewQuerySource()->FindInGraph(tips_.front()).value().parents.front()});
  EXPECT_EQ(Count(), Counts(9, 9));
  drop_tip({});
  EXPECT_FALSE(files_.Exists(Folder()));
}

TEST_P(GraphWriterTest, AForkKeepsTheFiltersWhenItsOriginReplacesThem) {
  const auto fork =
      ObjectStore::Open(directory_.path() + "/2", GetParam(), files_, children_, random_, {})
          .value();
  EXPECT_EQ(CountsOf(*fork->NewQuerySource()->commit_graph()), Counts(0, 0));
  ASSERT_TRUE(fork->ShareWith(*store_, PartitionId{1}, newest_));
  Push(10);
  Repack();
  EXPECT_EQ(CountsOf(*fork->NewQuerySource()->commit_graph()), Counts(10, 10));
}

TEST_P(GraphWriterTest, FiltersOfAnotherKindOfProcessorAreComputedAgain) {
  const std::string mark = Folder() + "/unsigned-char";
  ASSERT_TRUE(files_.Exists(mark) ? files_.RemoveAll(mark) : files_.WriteFile(mark, ""));
  Reopen();
  ASSERT_TRUE(store_->PrepareForGit());
  EXPECT_EQ(Count(), Counts(0, 0));
  Repack();
  ASSERT_TRUE(store_->VerifyIndexes());
  EXPECT_EQ(Count(), Counts(10, 10));
}

INSTANTIATE_TEST_SUITE_P(Formats, GraphWriterTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects::internal
