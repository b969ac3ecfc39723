// The pack of a segment has the new objects, and not the history on which they build.
#include "archive/write/repository_writer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>

#include "archive/contents/pack_plan.h"
#include "archive/testing/archive_fixture.h"
#include "git/pack/pack_reader.h"

namespace quorate::archive {
namespace {

class RepositoryWriterTest : public OneRepositoryFixture {
 protected:
  // Writes one segment for each new change.
  void AppendOneByOne() {
    const cluster::StoredRepository stored =
        world_.node->repositories().ReadStored(repository_->partition()).value();
    ArchivedState state = ArchivedState::Read(files_, stored.partition, {}).value();
    const RepositoryWriter writer({.files = files_,
                                   .metadata = world_.node->metadata(),
                                   .repositories = world_.node->repositories(),
                                   .repository = *repository_,
                                   .stored = stored,
                                   .now_unix_micros = Now(),
                                   .cancelled = {},
                                   .segment_changes_max = 1});
    while (!writer.Append(state).value()) {
    }
  }
  // Each Push() brings three objects.
  std::uint32_t CountArchivedObjects() {
    std::uint32_t objects = 0;
    for (const std::string& path : FilesOf(repository_->partition(), ".pack")) {
      objects += git::ParsePackHeader(world_.files.ReadFile(target_ + "/" + path).value())->objects;
    }
    return objects;
  }
};

TEST_F(RepositoryWriterTest, ALargeSegmentIsNotReadAgainForAWhile) {
  const git::ObjectId commit = Push(*repository_, "first");
  Commit(*repository_, [&](txn::Transaction& transaction) -> Status {
    for (int i = 0; i < 3000; ++i) {
      QUORATE_TRY(
          transaction.StageRef(Move(*repository_, "refs/changes/" + std::to_string(i), commit)));
    }
    return Ok();
  });
  AppendOneByOne();
  const cluster::StoredRepository stored =
      world_.node->repositories().ReadStored(repository_->partition()).value();
  KnownTips known(1 << 20);
  const auto read = [&](std::int64_t now) {
    const TipMemory memory{.known = &known, .now = now, .trusted_for = std::chrono::seconds(10)};
    return ArchivedState::Read(files_, stored.partition, {}, memory).value();
  };
  ASSERT_FALSE(read(0).is_remembered());
  const std::string newest =
      target_ + "/" + std::ranges::max(FilesOf(stored.partition, ".changes"));
  std::filesystem::remove(newest);
  ASSERT_TRUE(world_.files.WriteFile(newest, "rot"));

  EXPECT_TRUE(read(9).is_remembered());
  EXPECT_TRUE(read(9).Fits(stored).value());
  EXPECT_FALSE(read(10).Fits(stored).value());
  EXPECT_FALSE(read(9).Fits(stored).value());
}

TEST_F(RepositoryWriterTest, ANewBranchBuildsOnTheDefaultBranchAmongManyReferences) {
  const git::ObjectId old = Push(*repository_, "old");
  Commit(*repository_, [&](txn::Transaction& transaction) -> Status {
    for (int i = 0; i < 10'000; ++i) {
      QUORATE_TRY(
          transaction.StageRef(Move(*repository_, "refs/changes/" + std::to_string(i), old)));
    }
    return Ok();
  });
  const git::ObjectId main = Push(*repository_, "main", {old});
  ArchiveAll();
  Push(*repository_, "topic", {main}, "refs/heads/topic");
  AppendOneByOne();

  EXPECT_EQ(CountArchivedObjects(), 3 * 3U);
}

TEST_F(RepositoryWriterTest, ABacklogWritesTheDefaultBranchOnce) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  Push(*repository_, "topic", {first}, "refs/heads/topic");
  Push(*repository_, "note", {}, "refs/notes/a");
  const git::ObjectId second = Push(*repository_, "second", {first});
  Push(*repository_, "other note", {}, "refs/notes/b");
  const git::ObjectId third = Push(*repository_, "third", {second});
  AppendOneByOne();

  EXPECT_EQ(CountArchivedObjects(), 6 * 3U);
  ArchiveAll();
  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), third);
}

TEST_F(RepositoryWriterTest, NoSegmentBuildsOnAValueThatTheArchiveLacks) {
  const git::ObjectId id = git::MakeSmallPush(repository_->format(), "purged", {}).commit;
  Segment segment;
  segment.changes.emplace_back().moves.push_back(
      {.name = kMain, .before = std::nullopt, .after = Move(*repository_, kMain, id).value});
  EXPECT_EQ(ArchivedValueAfter(segment, kMain, std::nullopt), id);
  segment.lacking = {id};
  EXPECT_EQ(ArchivedValueAfter(segment, kMain, id), std::nullopt);
}

}  // namespace
}  // namespace quorate::archive
