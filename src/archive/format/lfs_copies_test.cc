#include "archive/format/lfs_copies.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "archive/contents/archived_state.h"
#include "archive/format/segment_chain.h"
#include "archive/testing/archive_fixture.h"
#include "archive/write/expiry.h"
#include "archive/write/renew.h"
#include "archive/write/repository_writer.h"
#include "base/digest.h"
#include "env/testing/file_system_wrapper.h"
#include "objects/lfs_store.h"
#include "txn/commit_lfs_files.h"
#include "txn/lfs_records.h"

namespace quorate::archive {
namespace {

using std::chrono::days;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Calls `before` ahead of each step of a writer, of expiry or of a restore. An error of it fails the step.
class SteppedFiles final : public env::FileSystemWrapper {
 public:
  SteppedFiles(env::FileSystem& below, std::function<Status()> before)
      : FileSystemWrapper(below), before_(std::move(before)) {}

  Status Rename(const std::string& from, const std::string& to) override {
    QUORATE_TRY(before_());
    return below().Rename(from, to);
  }
  Status RemoveAll(const std::string& path) override {
    QUORATE_TRY(before_());
    return below().RemoveAll(path);
  }
  Result<std::vector<std::string>> List(const std::string& path) override {
    QUORATE_TRY(before_());
    return below().List(path);
  }
  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    QUORATE_TRY(before_());
    return below().ReadRange(path, offset, size_max);
  }

 private:
  const std::function<Status()> before_;
};

// Like a process that is killed after some steps: it does not clean up.
std::function<Status()> KilledAfter(int steps) {
  return [left = std::make_shared<std::atomic<int>>(steps)] {
    return (*left)-- > 0 ? Ok() : Status(Error(Code::kUnavailable, "killed"));
  };
}

class LfsArchiveTest : public OneRepositoryFixture {
 protected:
  using Keys = std::map<std::string, std::string>;
  static constexpr days kKeep{30};

  // Too large for an entry, and longer than a piece.
  static std::string Large(char filling) { return std::string((1 << 20) + 7, filling); }

  void Upload(cluster::Repository& repository, const std::vector<std::string>& contents) {
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    for (const std::string& bytes : contents) {
      const auto receiver = repository.objects().lfs().NewReceiver(Sha256(bytes), bytes.size());
      ASSERT_TRUE(receiver->Write(bytes));
      files.push_back(receiver->Finish().value());
    }
    ASSERT_TRUE(txn::CommitLfsFiles(repository.transactions(), repository.id(), std::move(files),
                                    "ann", Now()));
    ASSERT_TRUE(txn::AwaitSnapshot(repository.transactions()));
  }
  static void Drop(cluster::Repository& repository, const std::string& bytes) {
    Commit(repository, [&](txn::Transaction& transaction) {
      return txn::StageLfsRemoval(transaction, Sha256(bytes));
    });
  }
  static void Lock(cluster::Repository& repository, const std::string& path,
                   const std::optional<std::string>& owner) {
    Commit(repository, [&](txn::Transaction& transaction) {
      return transaction.StageKey("lfs/test/" + path, std::nullopt, owner);
    });
  }
  void Purge(const std::string& bytes) {
    Drop(*repository_, bytes);
    ASSERT_TRUE(RecordPurge(
        world_.node->meta(), repository_->partition(),
        {git::ObjectId::FromHex(git::ObjectFormat::kSha256, Sha256(bytes).ToHex()).value()},
        world_.clock.WallUnix(), {}));
  }

  // Also checks the bytes of each file.
  static Keys KeysOf(cluster::Repository& repository) {
    Keys keys;
    EXPECT_TRUE(
        txn::AwaitSnapshot(repository.transactions())
            ->ForEachKey(txn::kLfsKeyPrefix, [&](std::string_view key, std::string_view value) {
              const auto id = txn::IdOfLfsFileKey(key);
              EXPECT_TRUE(!id || repository.objects().lfs().Check(*id, [](std::size_t) {
                return Ok();
              })) << key;
              keys.emplace(key, value);
              return true;
            }));
    return keys;
  }
  Keys RestoredKeys(const std::string& name = "a") {
    return KeysOf(*Restoration().Find(name).value());
  }
  void ExpectRestorable(const Keys& keys, const Until& until = {}) {
    const Restored restored = Restore(until)["a"];
    EXPECT_TRUE(restored.end) << restored.end.error().message();
    EXPECT_THAT(restored.warnings, IsEmpty());
    EXPECT_EQ(RestoredKeys(), keys);
  }

  std::string CopyOf(const std::string& bytes, std::uint32_t number = 1) const {
    return LfsCopy{.stem = files_.StemOf(Sha256(bytes)), .number = number}.path();
  }
  bool Has(const std::string& path) { return world_.files.Exists(target_ + "/" + path); }
  std::size_t CountCopies() const {
    std::size_t count = 0;
    const std::vector<std::string> folders = ListLfsFolders(files_).value();
    for (const std::string& folder : folders) {
      count += ListLfsCopies(files_, folder)->size();
    }
    return count;
  }
  Result<Lsn> RenewThrough(env::FileSystem& below, cluster::Repository& repository) {
    ArchiveFiles files(std::make_unique<Folder>(target_, below));
    return Renew(files, world_.node->metadata(), world_.node->repositories(), repository,
                 world_.clock.WallUnix(), {});
  }
  Status ExpireThrough(env::FileSystem& below) {
    ArchiveFiles files(std::make_unique<Folder>(target_, below));
    QUORATE_TRY(Expire(files, kKeep, witnesses_, world_.clock, [](const ListedFile&) {}));
    return Ok();
  }
  // Leaves a copy that no segment needs.
  void PlaceUnneeded(const std::string& bytes) { ASSERT_TRUE(files_.Write(CopyOf(bytes), bytes)); }

  const ExpiryWitnesses witnesses_{.restore_test = NewRestoreTestRunner()};
};

TEST_F(LfsArchiveTest, EachMomentHasItsFilesAndLocks) {
  std::vector<std::pair<Until, Keys>> moments;
  const auto note = [&] {
    moments.emplace_back(
        Until{.lsn = repository_->transactions().LocalSnapshot()->LfsVersion().value()},
        KeysOf(*repository_));
  };
  Upload(*repository_, {"", "small", Large('a')});
  Lock(*repository_, "a b%\n.psd", std::string("ann\0-", 5));
  note();
  ArchiveAll();
  Drop(*repository_, Large('a'));
  Lock(*repository_, "a b%\n.psd", std::nullopt);
  Lock(*repository_, "other", "");
  note();
  Upload(*repository_, {Large('a')});
  Drop(*repository_, "small");
  Upload(*repository_, {"small"});
  note();
  ArchiveAll();

  for (const auto& [until, keys] : moments) {
    ExpectRestorable(keys, until);
  }
  EXPECT_EQ(CountCopies(), 3U);
  EXPECT_THAT(FindDamage(), IsEmpty());
}

TEST_F(LfsArchiveTest, AMissingFileOfARememberedSegmentIsFound) {
  std::vector<std::string> small(1000);
  std::ranges::generate(small, [i = 0]() mutable { return std::to_string(i++); });
  Upload(*repository_, small);
  ArchiveAll();
  const PartitionId partition = repository_->partition();
  KnownTips known(1 << 20);
  ArchivedState state = ArchivedState::Read(files_, partition, {}, {.known = &known}).value();
  ASSERT_FALSE(state.LookForLfsFiles(files_, partition, &known).value());
  std::filesystem::remove_all(target_ + "/lfs");
  for (const std::string& segment : FilesOf(partition, ".changes")) {
    std::filesystem::resize_file(target_ + "/" + segment, 1);  // Only the memory has the names now.
  }

  EXPECT_TRUE(state.LookForLfsFiles(files_, partition, &known).value());
}

TEST_F(LfsArchiveTest, AForkAndABaseAddNoCopy) {
  const git::ObjectId main = Push(*repository_, "first");
  Upload(*repository_, {Large('a')});
  Upload(*Fork("a", "fork", main), {Large('a'), "own"});
  ArchiveAll();
  ASSERT_TRUE(RenewThrough(world_.files, *repository_));

  EXPECT_EQ(CountCopies(), 2U);
  ExpectRestorable(KeysOf(*repository_));
  EXPECT_EQ(RestoredKeys("fork"), KeysOf(*world_.Find("fork").value()));
  EXPECT_EQ(std::filesystem::hard_link_count(
                Restoration().Find("fork").value()->objects().lfs().PathOf(Sha256(Large('a')))),
            2U);
}

TEST_F(LfsArchiveTest, AMergedSegmentCopiesNoFileAndKeepsThoseThatWerePruned) {
  ArchiveAll();
  const auto write =
      [this](const std::function<Status(const RepositoryWriter&, ArchivedState&)>& step) {
        ArchivedState archived_state =
            ArchivedState::Read(files_, repository_->partition(), std::nullopt).value();
        const cluster::StoredRepository stored =
            world_.node->repositories().ReadStored("a").value();
        ASSERT_TRUE(step(RepositoryWriter({.files = files_,
                                           .metadata = world_.node->metadata(),
                                           .repositories = world_.node->repositories(),
                                           .repository = *repository_,
                                           .stored = stored,
                                           .now_unix_micros = Now(),
                                           .cancelled = {}}),
                         archived_state));
      };
  const auto append = [](const RepositoryWriter& writer, ArchivedState& archived_state) -> Status {
    QUORATE_TRY(writer.Append(archived_state));
    return Ok();
  };
  for (std::size_t i = 0; i < SegmentChain::kLengthMax; ++i) {
    Upload(*repository_, {std::to_string(i)});
    write(append);
  }
  Drop(*repository_, "7");
  write(append);
  write([](const RepositoryWriter& writer, ArchivedState& archived_state) {
    return writer.MergeSegments(archived_state.tip().value());
  });

  const SegmentChain chain(ListTimelines(files_, repository_->partition())->at(1));
  ASSERT_EQ(chain.size(), 1U);
  EXPECT_THAT(
      ReadSegment(files_, repository_->partition(), chain.segments().front())->segment.lacking_lfs,
      IsEmpty());
  EXPECT_EQ(CountCopies(), SegmentChain::kLengthMax);
  ExpectRestorable(KeysOf(*repository_));
}

TEST_F(LfsArchiveTest, ALostFileIsNamedAndEndsNothing) {
  Upload(*repository_, {"lost", "rotten", "kept"});
  const git::ObjectId main = Push(*repository_, "later");
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(CopyOf("lost")));
  ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + CopyOf("rotten"), "rottex"));

  EXPECT_THAT(FindDamage(), ElementsAre("needed: " + CopyOf("rotten") + ": its bytes have changed",
                                        "needed: " + CopyOf("lost") + ": it is missing"));
  EXPECT_THAT(Restore()["a"].end.error().message(), HasSubstr("and 1 more"));
  EXPECT_EQ(RestoredMain("a"), main);
  EXPECT_EQ(RestoredKeys().size(), 1U);
  EXPECT_EQ(RestoreAgain(files_).value()["a"].end.error().code(), Code::kCorruption)
      << "when it is continued";

  ASSERT_TRUE(RenewThrough(world_.files, *repository_));
  EXPECT_THAT(FindDamage(), ElementsAre("spare: " + CopyOf("rotten") + ": its bytes have changed"));
  ExpectRestorable(KeysOf(*repository_));
}

TEST_F(LfsArchiveTest, TheComparisonAtAStartReplacesAMissingCopy) {
  Upload(*repository_, {"lost"});
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(CopyOf("lost")));
  Start();
  EXPECT_TRUE(Eventually([&] { return Has(CopyOf("lost")); }));
  Finish();
  ExpectRestorable(KeysOf(*repository_));
}

TEST_F(LfsArchiveTest, AFileThatIsDamagedHereIsNotArchivedAndThatIsReported) {
  Upload(*repository_, {Large('a')});
  ASSERT_TRUE(
      world_.files.WriteFile(repository_->objects().lfs().PathOf(Sha256(Large('a'))), Large('b')));
  Start();
  ASSERT_TRUE(Eventually([&] { return !archiver_->Describe().failing.empty(); }));

  EXPECT_THAT(archiver_->Describe().failing.front().second, HasSubstr(Sha256(Large('a')).ToHex()));
  EXPECT_GT(archiver_->Describe().seconds, 0U);
  EXPECT_EQ(CountCopies(), 0U);
  EXPECT_THAT(FilesOf(repository_->partition(), ""), IsEmpty());
}

TEST_F(LfsArchiveTest, NoMomentHasAPurgedFileUntilItIsUploadedAgain) {
  Upload(*repository_, {"secret"});
  const std::int64_t before = Now();
  ArchiveAll();
  Upload(*repository_, {"never archived"});
  Purge("secret");
  Purge("never archived");
  ArchiveAll();
  EXPECT_FALSE(Has(CopyOf("never archived")));
  EXPECT_THAT(Restore({.unix_micros = before})["a"].warnings,
              ElementsAre(HasSubstr("were purged")));
  EXPECT_THAT(RestoredKeys(), IsEmpty());
  ExpectRestorable({});

  Upload(*repository_, {"secret"});
  ArchiveAll();
  ExpectRestorable(KeysOf(*repository_));
}

TEST_F(LfsArchiveTest, AWrongClockNeitherUndoesNorRepeatsAPurge) {
  Upload(*repository_, {"uploaded again"});
  ArchiveAll();
  world_.clock.ahead = days(365);
  Upload(*repository_, {"secret"});
  Purge("uploaded again");
  ArchiveAll();
  world_.clock.ahead = days(0);
  ArchiveAll();
  const Until corrected{.unix_micros = Now(), .now_unix_micros = Now()};
  Purge("secret");
  Upload(*repository_, {"uploaded again"});
  ArchiveAll();

  ExpectRestorable(KeysOf(*repository_));
  EXPECT_TRUE(Restore(corrected)["a"].end);
  EXPECT_THAT(RestoredKeys(), IsEmpty());
}

// All manifests of the wrong clock have one entry.
TEST_F(LfsArchiveTest, APurgeIsDatedByTheOnlyEntryOfAWrongClock) {
  Upload(*repository_, {"uploaded again"});
  Drop(*repository_, "uploaded again");
  ArchiveAll();
  world_.clock.ahead = days(365);
  const auto id =
      git::ObjectId::FromHex(git::ObjectFormat::kSha256, Sha256("uploaded again").ToHex());
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository_->partition(), {id.value()},
                          world_.clock.WallUnix(), {}));
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
  ArchiveAll();
  world_.clock.ahead = days(0);
  ArchiveAll();
  Upload(*repository_, {"uploaded again"});
  ArchiveAll();

  ExpectRestorable(KeysOf(*repository_));
}

TEST_F(LfsArchiveTest, ARightClockMayShowWhatAWrongOneHasShown) {
  using std::chrono::hours;
  using std::chrono::minutes;
  Upload(*repository_, {"uploaded again"});
  for (const minutes ahead : {minutes(0), minutes(hours(4) + minutes(5)), minutes(10)}) {
    world_.clock.ahead = ahead;
    ArchiveAll();
  }
  world_.clock.ahead = hours(1);
  Upload(*repository_, {"secret"});
  Purge("uploaded again");
  ArchiveAll();
  const Until before{.unix_micros = Now()};
  world_.clock.ahead = hours(4) + minutes(5);
  Purge("secret");
  Upload(*repository_, {"uploaded again"});
  ArchiveAll();

  ExpectRestorable(KeysOf(*repository_));
  EXPECT_TRUE(Restore(before)["a"].end);
  EXPECT_THAT(RestoredKeys(), IsEmpty());
}

TEST_F(LfsArchiveTest, ARestoreWarnsOfAFileThatWasRemovedBeforeItWasArchived) {
  Upload(*repository_, {"gone"});
  const std::int64_t before = Now();
  Drop(*repository_, "gone");
  ArchiveAll();

  EXPECT_THAT(Restore({.unix_micros = before})["a"].warnings,
              ElementsAre(HasSubstr(Sha256("gone").ToHex())));
  ExpectRestorable({});
  EXPECT_THAT(FindDamage(), IsEmpty());
}

TEST_F(LfsArchiveTest, ACopyExpiresWithTheLastSegmentThatNeedsIt) {
  Upload(*repository_, {"secret", "kept", "of both"});
  Lock(*repository_, "path", "ann");
  const Handle other = world_.Create("other").value();
  Upload(*other, {"of both"});
  ArchiveAll();
  Drop(*repository_, "of both");
  Purge("secret");
  world_.PassTo(days(1));
  Start(kKeep);
  EXPECT_TRUE(Eventually([&] { return world_.logger.Count("base written") > 0; }));
  Finish();
  ASSERT_TRUE(ExpireThrough(world_.files));
  EXPECT_EQ(CountCopies(), 3U);

  world_.PassTo(days(32));
  WriteHeartbeat();
  ASSERT_TRUE(
      files_.Remove(FilesOf(other->partition(), ".claim").front()));  // Its segment stands in.
  EXPECT_EQ(PlanExpiry(files_, kKeep, witnesses_)->files.back().name, CopyOf("secret"));
  ASSERT_TRUE(ExpireThrough(world_.files));
  EXPECT_FALSE(Has(CopyOf("secret")));
  EXPECT_EQ(CountCopies(), 2U);
  EXPECT_EQ(FilesOf(repository_->partition(), "").size(), 2U) << "the base and its claim";
  ExpectRestorable(KeysOf(*repository_));
}

TEST_F(LfsArchiveTest, NoCopyExpiresWhileAClaimAndItsSegmentAreUnreadable) {
  Upload(*repository_, {"wanted"});
  ArchiveAll();
  for (const std::string& file : FilesOf(repository_->partition(), "")) {
    ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + file, "rotten"));
  }

  EXPECT_EQ(ExpireThrough(world_.files).error().code(), Code::kCorruption);
  EXPECT_TRUE(Has(CopyOf("wanted")));
}

// The writer wants the copy that expiry is about to delete. One of the two runs at each step of the other.
TEST_F(LfsArchiveTest, ExpiryNeverTakesACopyFromAWriter) {
  ArchiveAll();
  for (const bool writer_pauses : {true, false}) {
    for (int pause = 0, left = -1; left < 0; ++pause) {
      const std::string bytes = fmt::format("{} {}", writer_pauses, pause);
      std::filesystem::remove_all(target_ + "/lfs");
      std::filesystem::remove_all(target_ + "/repositories");
      PlaceUnneeded(bytes);
      Upload(*repository_, {bytes});
      const auto write = [&](env::FileSystem& files) {
        ArchiveFiles through(std::make_unique<Folder>(target_, files));
        ArchivedState archived_state;
        const cluster::StoredRepository stored =
            world_.node->repositories().ReadStored("a").value();
        EXPECT_TRUE(RepositoryWriter({.files = through,
                                      .metadata = world_.node->metadata(),
                                      .repositories = world_.node->repositories(),
                                      .repository = *repository_,
                                      .stored = stored,
                                      .now_unix_micros = Now(),
                                      .cancelled = {}})
                        .Append(archived_state));
      };
      const auto expire = [&](env::FileSystem& files) { EXPECT_TRUE(ExpireThrough(files)); };
      left = pause;
      SteppedFiles stepped(world_.files, [&] {
        if (left-- == 0) {
          writer_pauses ? expire(world_.files) : write(world_.files);
        }
        return Ok();
      });
      writer_pauses ? write(stepped) : expire(stepped);

      EXPECT_EQ(CountCopies() > 0, writer_pauses || left < 0) << bytes;
      EXPECT_THAT(FindDamage(), IsEmpty()) << bytes;
      EXPECT_THAT(ReadMarks(files_).value(), IsEmpty());
      Drop(*repository_, bytes);
    }
  }
}

TEST_F(LfsArchiveTest, TheMarkOfAnInterruptedExpiryCountsForAWeek) {
  ArchiveAll();
  PlaceUnneeded("wanted");
  ASSERT_TRUE(WriteMark(files_, {{.name = CopyOf("wanted"), .bytes = 0}}, 0));
  Upload(*repository_, {"wanted"});
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(CopyOf("wanted")));
  ExpectRestorable(KeysOf(*repository_));

  for (const int day : {6, 8}) {
    world_.PassTo(days(day));
    WriteHeartbeat();
    ASSERT_TRUE(ExpireThrough(world_.files));
    EXPECT_EQ(ReadMarks(files_)->empty(), day == 8);
  }
}

TEST_F(LfsArchiveTest, AMarkThatIsDatedAheadGoesAfterAWeek) {
  ArchiveAll();
  const std::int64_t ahead = std::chrono::seconds(days(365)).count();
  ASSERT_TRUE(WriteMark(files_, {{.name = CopyOf("any"), .bytes = 0}}, ahead));
  for (const int day : {0, 6, 8}) {
    world_.PassTo(days(day));
    WriteHeartbeat();
    ASSERT_TRUE(ExpireThrough(world_.files));
    EXPECT_EQ(ReadMarks(files_)->empty(), day == 8);
  }
}

TEST_F(LfsArchiveTest, WritersAndExpiryMayBeKilledAtAnyStep) {
  ArchiveAll();
  for (std::uint32_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    if (seed % 5 == 0) {
      ArchiveAll();  // Files expire only once a manifest has a later position.
    }
    std::mt19937 random(seed);
    const std::string bytes = std::to_string(random() % 8);
    if (KeysOf(*repository_).contains(txn::LfsFileKey(Sha256(bytes)))) {
      Drop(*repository_, bytes);
    } else {
      Upload(*repository_, {bytes});
    }
    Lock(*repository_, std::to_string(random() % 3), std::to_string(seed));
    world_.PassTo(days(10 * seed));
    WriteHeartbeat();
    SteppedFiles writer(world_.files, KilledAfter(static_cast<int>(random() % 50)));
    static_cast<void>(RenewThrough(writer, *repository_));
    SteppedFiles expiry(world_.files, KilledAfter(static_cast<int>(random() % 80)));
    static_cast<void>(ExpireThrough(expiry));
    ASSERT_THAT(FindDamage(), IsEmpty());
  }
  ArchiveAll();
  ExpectRestorable(KeysOf(*repository_));
}

TEST_F(LfsArchiveTest, ARestoreGoesOnWithinAChange) {
  std::vector<std::string> many;
  for (char filling = 'a'; filling <= 'z'; ++filling) {
    many.push_back(Large(filling));
  }
  Upload(*repository_, many);
  ArchiveAll();
  Restore({.lsn = Lsn{1}});
  bool was_partial = false;
  for (int steps = 40;; steps += 10) {
    SteppedFiles killed(world_.files, KilledAfter(steps));
    if (RestoreAgain(ArchiveFiles(std::make_unique<Folder>(target_, killed)))) {
      break;
    }
    was_partial = was_partial || !RestoredKeys().empty();
  }
  EXPECT_TRUE(was_partial);
  EXPECT_EQ(RestoredKeys(), KeysOf(*repository_));
}

}  // namespace

}  // namespace quorate::archive
