#include "archive/restore/restore.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <stop_token>
#include <thread>

#include "access/records.h"
#include "archive/restore/replay.h"
#include "archive/testing/archive_fixture.h"
#include "archive/write/renew.h"
#include "base/bytes.h"
#include "base/testing/prng.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/versions.h"
#include "cluster/housekeeping/archive_wait.h"
#include "env/device_error.h"
#include "env/testing/file_system_wrapper.h"
#include "txn/consumer.h"

namespace quorate::archive {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Cannot be reached after some reads.
class FadingFiles final : public env::FileSystemWrapper {
 public:
  FadingFiles(env::FileSystem& below, int reads) : FileSystemWrapper(below), left_(reads) {}

  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    return left_-- > 0 ? below().ReadRange(path, offset, size_max)
                       : Error(Code::kUnavailable, "away");
  }

 private:
  std::atomic<int> left_;
};

// Calls `before` before each read of a pack, and fails with its error.
class FilesBeforePack final : public env::FileSystemWrapper {
 public:
  FilesBeforePack(env::FileSystem& below, std::function<Status()> before)
      : FileSystemWrapper(below), before_(std::move(before)) {}

  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    QUORATE_TRY(path.ends_with(".pack") ? before_() : Ok());
    return below().ReadRange(path, offset, size_max);
  }

 private:
  const std::function<Status()> before_;
};

class RestoreTest : public OneRepositoryFixture {
 protected:
  // Each in a segment of its own.
  Ids PushAndArchive(int count) {
    Ids commits;
    for (int i = 0; i < count; ++i) {
      commits.push_back(
          Push(*repository_, std::to_string(i), commits.empty() ? Ids() : Ids{commits.back()}));
      ArchiveAll();
    }
    return commits;
  }
  static std::vector<txn::CommittedChange> ChangesOf(cluster::Repository& repository,
                                                     Lsn after = {}) {
    const txn::Snapshot snapshot = txn::AwaitSnapshot(repository.transactions()).value();
    std::vector<txn::CommittedChange> changes =
        txn::ReadChanges(snapshot,
                         {.repository = repository.id(), .name = "", .acknowledged = after}, 10'000)
            .value();
    for (txn::CommittedChange& change : changes) {
      change.lsn = {};
    }
    return changes;
  }
};

TEST_F(RestoreTest, ARenameContinuesTheTimelineAndEveryNameFindsIt) {
  const git::ObjectId first = PushAndArchive(1).front();
  const Until before{.unix_micros = Now()};
  ASSERT_TRUE(world_.Rename(repository_->partition(), "b"));
  ASSERT_TRUE(world_.Rename(repository_->partition(), "c"));
  const git::ObjectId second = Push(*repository_, "second", {first});
  ArchiveAll();

  for (const Until& until : {before, Until()}) {
    const Contents contents = ReadContents(files_, until).value();
    ASSERT_EQ(contents.repositories.size(), 1);
    for (const char* name : {"a", "b", "c"}) {
      EXPECT_EQ(FindByName(files_, contents, name).value(), &contents.repositories.front()) << name;
    }
    EXPECT_EQ(FindByName(files_, contents, "d").value(), nullptr);
  }
  EXPECT_EQ(ListTimelines(files_, repository_->partition()).value().size(), 1);
  EXPECT_TRUE(Restore().at("c").end);
  ASSERT_TRUE(RestoreAccess(ReadContents(files_, {}).value().server, Restoration().node->metadata(),
                            Now()));
  ASSERT_TRUE(txn::AwaitSnapshot(Restoration().node->meta()));
  EXPECT_EQ(RestoredMain("a"), second);
}

TEST_F(RestoreTest, ChangesKeepTheirTimesAndConsumersTheirPlaces) {
  const git::ObjectId first = Push(*repository_, "first");
  Commit(*repository_, [&](txn::Transaction& transaction) {
    return transaction.StageConsumerCreate(repository_->id(), "mirror");
  });
  Push(*repository_, "second", {first});
  ArchiveAll();

  EXPECT_TRUE(Restore()["a"].end);
  const Handle restored = Restoration().Find("a").value();
  EXPECT_EQ(ChangesOf(*restored), ChangesOf(*repository_));
  const txn::Consumer mirror =
      txn::FindConsumer(restored->transactions().LocalSnapshot().value(), restored->id(), "mirror")
          .value();
  EXPECT_THAT(ChangesOf(*restored, mirror.acknowledged),
              ElementsAre(ChangesOf(*repository_).back()));
}

// All are staged against one snapshot, which has none of the others.
TEST_F(RestoreTest, ABatchMayReplaceAFolderOfReferencesByOne) {
  const git::ObjectId commit = Push(*repository_, "first");
  for (const bool creates : {true, false}) {
    Commit(*repository_, [&](txn::Transaction& transaction) -> Status {
      for (int i = 0; i < 100; ++i) {
        txn::RefUpdate update = Move(*repository_, "refs/heads/x/" + std::to_string(i), commit);
        update.value = creates ? update.value : std::nullopt;
        QUORATE_TRY(transaction.StageRef(update));
      }
      return Ok();
    });
    if (creates) {
      ArchiveAll();
    }
  }
  Push(*repository_, "in its place", {commit}, "refs/heads/x");
  ArchiveAll();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(ChangesOf(*Restoration().Find("a").value()), ChangesOf(*repository_));
}

TEST_F(RestoreTest, AnIdMayComeAgainInTheSameBatchOrALaterOne) {
  Push(*repository_, "in the first segment, too");
  const Ids commits = PushAndArchive(2);
  for (const std::string& file : FilesOf(repository_->partition(), ".changes")) {
    Rewrite(repository_->partition(), file, [](Segment& segment) {
      for (txn::CommittedChange& change : segment.changes) {
        change.transaction_id = std::string(16, 'i');
      }
    });
  }

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(ChangesOf(*Restoration().Find("a").value()).size(), 3U);
  EXPECT_EQ(RestoredMain("a"), commits.back());
}

TEST_F(RestoreTest, ALargeBaseIsCommittedInPartsAndMayBeInterruptedBetweenThem) {
  const txn::RefValue value{.id = Push(*repository_, "in the way", {}, "refs/heads/x"),
                            .peeled = std::nullopt,
                            .symref = {}};
  txn::CommittedChange base;
  base.lsn = Lsn{77};
  for (int i = 0; i < 20; ++i) {
    base.moves.push_back(
        {.name = "refs/heads/x/" + std::to_string(i), .before = std::nullopt, .after = value});
  }
  for (const bool is_interrupted : {true, false}) {
    Replay replay(*repository_, {.part_bytes_max = 1000});
    ASSERT_TRUE(replay.Load());
    EXPECT_EQ(replay.progress().last, Lsn{});
    std::unique_ptr<objects::QuarantinedPack> none;
    ASSERT_TRUE(replay.Add({}, {.kind = SegmentName::Kind::kBase}, base, none));
    ASSERT_TRUE(is_interrupted ? Ok() : replay.Flush());
    EXPECT_EQ(replay.progress().last, is_interrupted ? Lsn{} : base.lsn);
  }

  std::vector<std::size_t> moves;
  for (const txn::CommittedChange& change : ChangesOf(*repository_)) {
    moves.push_back(change.moves.size());
  }
  EXPECT_THAT(moves, ElementsAre(1, 5, 5, 5, 5, 1));
}

// Release 0.4.0 gave a base the actor of its last change.
TEST_F(RestoreTest, NoMirrorBecomesTheActorOfABase) {
  const txn::RefValue value{
      .id = Push(*repository_, "pushed"), .peeled = std::nullopt, .symref = {}};
  txn::CommittedChange base;
  base.lsn = Lsn{77};
  base.actor = "mirror/old";
  base.moves.push_back({.name = "refs/heads/mine", .before = std::nullopt, .after = value});
  Replay replay(*repository_, {});
  ASSERT_TRUE(replay.Load());
  std::unique_ptr<objects::QuarantinedPack> none;
  ASSERT_TRUE(replay.Add({}, {.kind = SegmentName::Kind::kBase}, base, none));
  ASSERT_TRUE(replay.Flush());

  EXPECT_EQ(ChangesOf(*repository_).back().actor, "quorate/base/mirror/old");
}

// In a cluster the next change would overtake it, and the restore would begin the segment again.
TEST_F(RestoreTest, AChangeThatIsSlowToReachTheLeaderEndsItsBatch) {
  Replay replay(*repository_, {});
  ASSERT_TRUE(replay.Load());
  std::uint64_t lsn = 0;
  const auto is_committed_at_once = [&](std::size_t pack_bytes, int refs) {
    std::string content;
    while (content.size() < pack_bytes) {
      content += Sha256(std::to_string(lsn) + std::to_string(content.size())).view();
    }
    const git::SmallPush push = git::MakeSmallPush(repository_->format(), content, {});
    const auto receiver = repository_->objects().NewReceiver();
    EXPECT_TRUE(receiver->Write(push.pack));
    std::unique_ptr<objects::QuarantinedPack> pack = receiver->Finish().value();
    EXPECT_TRUE(pack->Persist());
    txn::CommittedChange change;
    change.lsn = Lsn{++lsn};
    for (int i = 0; i < refs; ++i) {
      change.moves.push_back({.name = "refs/tags/" + std::to_string(lsn) + "-" + std::to_string(i),
                              .before = std::nullopt,
                              .after = Move(*repository_, kMain, push.commit).value});
    }
    EXPECT_TRUE(replay.Add({}, {}, change, pack));
    return replay.progress().last == change.lsn;
  };
  EXPECT_FALSE(is_committed_at_once(100, 1));
  EXPECT_TRUE(is_committed_at_once(200'000, 1));
  EXPECT_TRUE(is_committed_at_once(100, 1000));
}

TEST_F(RestoreTest, OneThatIsContinuedWithinASegmentDoesNotReadItsPackAgain) {
  const git::ObjectId first = Push(*repository_, "first");
  const Lsn within = repository_->transactions().status().applied;
  const git::ObjectId second = Push(*repository_, "second", {first});
  ArchiveAll();

  EXPECT_EQ(Restore({.lsn = within}).at("a").packs_read.size(), 1U);
  EXPECT_EQ(RestoredMain("a"), first);
  const Restored continued = RestoreAgain(files_).value().at("a");
  EXPECT_TRUE(continued.end);
  EXPECT_THAT(continued.packs_read, ElementsAre());
  EXPECT_EQ(RestoredMain("a"), second);
}

TEST_F(RestoreTest, TheLimitsOfAPushDoNotApply) {
  const Ids commits = PushAndArchive(1);
  cluster::World& strict =
      restored_.emplace(folder_.path() + "/strict", cluster::LogMode::kRaft, 4);
  strict.launcher = &launcher_;
  strict.options.objects.pack_bytes_max = strict.options.objects.object_bytes_max = 20;
  ASSERT_TRUE(strict.Open());

  EXPECT_TRUE(RestoreAgain(files_).value()["a"].end);
  EXPECT_EQ(RestoredMain("a"), commits.back());
}

TEST_F(RestoreTest, ARepositoryFailsAloneAndAlsoWhenTheRestoreIsRepeated) {
  const std::map<std::string, std::function<void(Segment&)>> faults = {
      {"valid", [](Segment& segment) { segment.changes.back().moves.back().name = "refs/.."; }},
      {"digest", [](Segment& segment) { segment.refs_digest = Sha256("").ToHex(); }},
      {"objects", [](Segment& segment) {
         segment.lacking = {segment.changes.back().moves.back().after.value_or(txn::RefValue()).id};
         segment.refs_digest.clear();
       }}};
  for (const auto& [word, fault] : faults) {
    Push(*world_.Create(word).value(), word);
  }
  const Ids commits = PushAndArchive(1);
  for (const auto& [word, fault] : faults) {
    const PartitionId partition = world_.Find(word).value()->partition();
    Rewrite(partition, FilesOf(partition, ".changes").back(), fault);
  }

  for (const auto& results : {Restore(), RestoreAgain(files_).value()}) {
    EXPECT_TRUE(results.at("a").end);
    for (const auto& [word, fault] : faults) {
      ASSERT_FALSE(results.at(word).end) << word;
      EXPECT_THAT(results.at(word).end.error().message(), HasSubstr(word));
    }
  }
  EXPECT_EQ(RestoredMain("a"), commits.back());
}

TEST_F(RestoreTest, ATransientErrorEndsARepositoryOnlyOnRequest) {
  PushAndArchive(1);
  Restore({.lsn = Lsn{1}});
  for (const bool gives_up : {false, true}) {
    int failed = 0;
    const Status all = RestoreRepositories(
        files_, ReadContents(files_, {}).value(),
        {.gives_up = gives_up,
         .pace = [](std::size_t) { return Error(Code::kUnavailable, "timeout"); }},
        *Restoration().node,
        [&failed](const ArchivedRepository&, const Restored& one) { failed += one.end ? 0 : 1; });
    EXPECT_EQ(all.has_value(), gives_up);
    EXPECT_EQ(failed, gives_up ? 1 : 0);
  }
}

TEST_F(RestoreTest, ARepositoryThatNeverArrivedIsNoEmptyOne) {
  ASSERT_TRUE(world_.Create("empty"));
  ArchiveAll();
  Push(*repository_, "first");
  world_.clock.ahead = std::chrono::minutes(1);
  ASSERT_TRUE(world_.files.WriteFile(target_ + "/repositories", "in the way"));
  Start();
  const std::string key = "awaited/" + std::to_string(repository_->partition().value);
  const auto is_recorded = [&] {
    return world_.node->meta().LocalSnapshot()->FindKey(key).value().has_value();
  };
  ASSERT_TRUE(Eventually(
      [&] { return is_recorded() && ReadContents(files_, {})->server.records.contains(key); }));
  archiver_->Stop();
  world_.node->archive_link().Set({});
  ASSERT_TRUE(files_.Remove("repositories"));

  auto results = Restore();
  EXPECT_TRUE(results.at("empty").end);
  ASSERT_FALSE(results.at("a").end);
  EXPECT_THAT(results.at("a").end.error().message(), HasSubstr("have not reached the archive"));
  EXPECT_TRUE(results.at("a").is_behind);

  Start();
  EXPECT_TRUE(Eventually([&] { return !is_recorded(); }));
  Finish();
  EXPECT_TRUE(Restore()["a"].end);
}

TEST_F(RestoreTest, ARepositoryThatIsNewerThanAllManifestsComesBack) {
  Push(*world_.Create("deleted").value(), "first");
  ArchiveAll();
  ASSERT_TRUE(world_.Delete("deleted"));
  ArchiveAll();
  const std::int64_t lost_from = Now();
  const git::ObjectId main = Push(*world_.Create("new").value(), "first");
  ArchiveAll();
  const std::vector<ManifestFileName> lost = ListManifestFiles(files_, lost_from).value();
  for (const ManifestFileName& name : lost) {
    ASSERT_TRUE(files_.Remove(name.path()));
  }

  const auto results = Restore();
  EXPECT_FALSE(results.contains("deleted"));
  EXPECT_THAT(results.at("new").warnings, ElementsAre(HasSubstr("newest manifest")));
  EXPECT_EQ(RestoredMain("new"), main);
}

TEST_F(RestoreTest, ItGoesOnWhereverItWasInterrupted) {
  PushAndArchive(3);
  Restore({.lsn = Lsn{1}});
  int reads = 0;
  for (;; ++reads) {
    FadingFiles fading(world_.files, reads);
    const auto results = RestoreAgain(ArchiveFiles(std::make_unique<Folder>(target_, fading)));
    if (results) {
      break;
    }
    ASSERT_EQ(results.error().code(), Code::kUnavailable) << "it is no damage";
  }
  EXPECT_GT(reads, 3);
  EXPECT_EQ(ChangesOf(*Restoration().Find("a").value()), ChangesOf(*repository_));
}

TEST_F(RestoreTest, OneCallerContinuesASuspendedRestoreUnlessAPushHasArrived) {
  const auto claims = [this](const char* source) {
    return ClaimSuspendedRestore(*repository_, source).value();
  };
  const git::ObjectId restored = Push(*repository_, "restored");
  EXPECT_FALSE(claims("a b"));
  ASSERT_TRUE(SuspendRestore(*repository_, "a b"));
  EXPECT_FALSE(claims("b"));
  EXPECT_TRUE(claims("a b"));
  EXPECT_FALSE(claims("a b"));

  ASSERT_TRUE(SuspendRestore(*repository_, "a b"));
  Push(*repository_, "new", {restored});
  EXPECT_FALSE(claims("a b"));
}

TEST_F(RestoreTest, ARefusalOrALostMountIsNoDamage) {
  const Ids commits = PushAndArchive(2);
  Restore({.lsn = Lsn{1}});
  FilesBeforePack refusing(world_.files, []() -> Status {
    return AsBucketFailure(Error(Code::kInvalidArgument, "HTTP 403"));
  });
  const ArchiveFiles refused(std::make_unique<Folder>(target_, refusing));
  EXPECT_EQ(RestoreAgain(refused).error().message(), "a: HTTP 403");

  FilesBeforePack unmounting(world_.files,
                             [this] { return world_.files.Rename(target_, target_ + ".away"); });
  EXPECT_EQ(
      RestoreAgain(ArchiveFiles(std::make_unique<Folder>(target_, unmounting))).error().code(),
      Code::kUnavailable);
  ASSERT_TRUE(world_.files.Rename(target_ + ".away", target_));

  EXPECT_TRUE(RestoreAgain(files_).value().at("a").end);
  EXPECT_EQ(RestoredMain("a"), commits.back());

  // A restore test is postponed, and expiry proves nothing.
  Restore({.lsn = Lsn{1}});
  RestoreTestRequest request;
  request.repository = ReadContents(files_, {}).value().repositories.front();
  const Result<RestoreTestReport> restore_test =
      RunRestoreTest(refused, request, *Restoration().node, [](std::size_t) { return Ok(); });
  EXPECT_EQ(restore_test.error().code(), Code::kInvalidArgument);
}

TEST_F(RestoreTest, AShortageOfDescriptorsIsNoDamage) {
  const Ids commits = PushAndArchive(2);
  Restore({.lsn = Lsn{1}});
  FilesBeforePack exhausted(world_.files, []() -> Status {
    return Error(Code::kInternal, "too many open files")
        .WithDetail(std::make_shared<env::Shortage>());
  });
  const auto interrupted = RestoreAgain(ArchiveFiles(std::make_unique<Folder>(target_, exhausted)));
  ASSERT_FALSE(interrupted);
  EXPECT_EQ(interrupted.error().message(), "a: too many open files");

  EXPECT_TRUE(RestoreAgain(files_).value().at("a").end);
  EXPECT_EQ(RestoredMain("a"), commits.back());
}

TEST_F(RestoreTest, EachFileThatIsMissingOrChangedIsNamed) {
  PushAndArchive(2);
  for (const std::string& file : FilesOf(repository_->partition(), "")) {
    const std::string path = target_ + "/" + file;
    const std::string bytes = world_.files.ReadFile(path).value();
    for (const bool is_missing : {true, false}) {
      ASSERT_TRUE(is_missing ? world_.files.RemoveAll(path)
                             : world_.files.WriteFile(path, bytes + "x"));
      const Status end = Restore()["a"].end;
      ASSERT_FALSE(end) << file;
      std::vector<std::string> said = FindDamage();
      said.push_back(end.error().message());
      EXPECT_THAT(said, ::testing::Contains(HasSubstr(file)));
    }
    ASSERT_TRUE(world_.files.WriteFile(path, bytes));
  }
}

TEST_F(RestoreTest, ANewBaseMakesUpForDamageBeforeIt) {
  const Ids commits = PushAndArchive(3);
  const std::string pack = FilesOf(repository_->partition(), ".pack")[1];
  ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + pack, "rotten"));
  EXPECT_THAT(FindDamage(), ElementsAre("needed: " + pack + ": its bytes have changed"));
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *repository_,
                    world_.clock.WallUnix(), {}));

  const Restored restored = Restore()["a"];
  EXPECT_TRUE(restored.end);
  EXPECT_THAT(restored.warnings, ElementsAre(HasSubstr(pack)));
  EXPECT_EQ(RestoredMain("a"), commits.back());
  EXPECT_THAT(FindDamage(), ElementsAre("spare: " + pack + ": its bytes have changed"));
}

TEST_F(RestoreTest, TheLeaderGoesOnInATimelineThatARenewalHasBegun) {
  const git::ObjectId first = Push(*repository_, "first");
  Start();
  ASSERT_TRUE(world_.node->archive_wait().Await("a"));
  ASSERT_TRUE(world_.files.WriteFile(
      target_ + "/" + FilesOf(repository_->partition(), ".changes").back(), "rotten"));
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *repository_,
                    world_.clock.WallUnix(), {}));
  const git::ObjectId later = Push(*repository_, "later", {first});
  Finish();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), later);
}

TEST_F(RestoreTest, OneThatIsContinuedKeepsItsRepositories) {
  const Ids commits = PushAndArchive(1);
  const Until begun{.manifest_unix_micros = ReadContents(files_, {})->newest_unix_micros};
  repository_.reset();
  ASSERT_TRUE(world_.Delete("a"));
  Push(*world_.Create("a").value(), "of another repository");
  ArchiveAll();

  EXPECT_TRUE(Restore(begun)["a"].end);
  EXPECT_EQ(RestoredMain("a"), commits.back());
}

TEST_F(RestoreTest, ARightIsGoneForAllOfAGapInWhichItWasTakenAway) {
  const std::string bob = access::Key{.kind = access::Key::Kind::kUser, .first = "bob"}.Encode();
  ASSERT_TRUE(CommitKeys(world_.node->meta(), {{bob, access::Encode(access::User())}}, {}));
  ArchiveAll();
  ASSERT_TRUE(ReadContents(files_, {})->server.records.contains(bob));
  ASSERT_TRUE(CommitKeys(world_.node->meta(), {{bob, std::nullopt}}, {}));
  ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
  const std::int64_t in_the_gap = Now();
  ArchiveAll();

  const Contents contents = ReadContents(files_, {.unix_micros = in_the_gap}).value();
  EXPECT_FALSE(contents.server.records.contains(bob));
  EXPECT_GT(contents.rights_unix_micros, in_the_gap);
}

TEST_F(RestoreTest, AMomentWhoseObjectsWereRemovedIsInexact) {
  const git::ObjectId first = Push(*repository_, "first");
  Push(*repository_, "forced away", {first});
  const Lsn entry = repository_->transactions().status().applied;
  Push(*repository_, "last", {first});
  ASSERT_GT(world_.node->maintenance().Prune(*repository_, {})->objects, 0U);
  ArchiveAll();

  const Restored restored = Restore({.lsn = entry})["a"];
  EXPECT_THAT(restored.warnings, ElementsAre(HasSubstr("refs/heads/main has an earlier value")));
  EXPECT_THAT(restored.DescribeInexact(), HasSubstr("earlier values"));
  EXPECT_EQ(RestoredMain("a"), first);
  EXPECT_THAT(Restore()["a"].warnings, ::testing::IsEmpty());
}

TEST_F(RestoreTest, TheFirstOmittedChangeIsNamedAlsoInALaterTimeline) {
  const git::ObjectId first = PushAndArchive(1).front();
  repository_.reset();
  Until moment;
  RollBack([&] {
    Push(*world_.Find("a").value(), "lost", {first});
    moment.unix_micros = Now();
  });
  const git::ObjectId next = Push(*world_.Find("a").value(), "next", {first});
  ArchiveAll();

  EXPECT_THAT(Restore(moment)["a"].omitted.value().summary,
              ::testing::EndsWith(next.ToHex().substr(0, 8)));
  EXPECT_FALSE(Restore()["a"].omitted);
}

TEST_F(RestoreTest, APurgeIsRepeatedAlsoForAnEarlierMoment) {
  const git::ObjectId secret = Push(*repository_, "password");
  const std::int64_t while_needed = Now();
  Push(*repository_, "clean");
  ArchiveAll();
  const std::int64_t before_purge = Now();
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository_->partition(), {secret},
                          world_.clock.WallUnix(), {}));
  ArchiveAll();

  for (const std::int64_t moment : {kLatest, before_purge}) {
    EXPECT_TRUE(Restore({.unix_micros = moment})["a"].end);
    EXPECT_FALSE(RestoredHas("a", secret));
  }
  const Restored earlier = Restore({.unix_micros = while_needed})["a"];
  EXPECT_THAT(earlier.warnings, ElementsAre(HasSubstr(kMain)));
  EXPECT_THAT(earlier.DescribeInexact(), HasSubstr("purged object"));
  EXPECT_EQ(RestoredMain("a"), std::nullopt);
  EXPECT_FALSE(RestoredHas("a", secret));
  EXPECT_TRUE(RestoreAgain(files_, {.unix_micros = while_needed}).value()["a"].has_set_back);
}

using RisingVersionTest = ArchiveFixture;

TEST_F(RisingVersionTest, ThePositionOfAnIdleRepositoryGetsItsWaitingEvents) {
  world_.Close();
  world_.options.data_directory += "-former";
  world_.options.version = cluster::kVersionOfEventStarts - 1;
  ASSERT_TRUE(world_.Open());
  const PartitionId partition = world_.Create("a").value()->partition();
  const access::Key key{.kind = access::Key::Kind::kWebhook, .first = "ci"};
  access::Webhook webhook;
  webhook.url = "http://127.0.0.1/";
  webhook.scope = "a";
  ASSERT_TRUE(CommitKeys(world_.node->meta(), {{key.Encode(), access::Encode(webhook)}}, {}));
  Push(*world_.Find("a").value(), "first");
  world_.Close();
  world_.options.version = cluster::kVersionOfEventStarts;
  ASSERT_TRUE(world_.Open());
  const auto find_position = [&] {
    const txn::Snapshot meta = world_.node->meta().LocalSnapshot().value();
    return ArchivedPosition::Decode(meta.FindKey(PositionKeyOf(partition)).value().value_or(""));
  };
  Start();
  ASSERT_TRUE(Eventually([&] { return find_position() && archiver_->Describe().seconds == 0; }));
  EXPECT_THAT(find_position().value().hooks, ::testing::IsEmpty());

  ASSERT_TRUE(world_.node->admin().Finalize());
  EXPECT_TRUE(Eventually([&] { return find_position().value().hooks.size() == 1; }));
}

TEST_F(RestoreTest, AClusterWithOlderNodesRefusesARuleThatTheyWouldIgnore) {
  Commit(*repository_, [this](txn::Transaction& transaction) {
    return transaction.StageConfig(repository_->id(), "pushrule.signed", std::nullopt,
                                   {"verified"});
  });
  ArchiveAll();
  const ArchivedRepository archived = ReadContents(files_, {}).value().repositories.at(0);
  EXPECT_TRUE(
      RestoreRepository(files_, archived, {}, *world_.node, *world_.Create("copy").value()).end);

  cluster::World older(world_.options.data_directory + "-older", cluster::LogMode::kRaft);
  older.options.version = cluster::kVersionOfSigners - 1;
  ASSERT_TRUE(older.Open());
  const Status end =
      RestoreRepository(files_, archived, {}, *older.node, *older.Create("copy").value()).end;
  ASSERT_FALSE(end);
  EXPECT_THAT(end.error().message(), ::testing::HasSubstr("cluster finalize"));
}

TEST_F(RestoreTest, ALaterRuleIsListedAgainByAResumedRestore) {
  Push(*repository_, "first");
  ArchiveAll();
  const Until moment{.unix_micros = Now()};
  Commit(*repository_, [this](txn::Transaction& transaction) {
    return transaction.StageConfig(repository_->id(), "uploadpack.hiderefs", std::nullopt,
                                   {"refs/x"});
  });
  ArchiveAll();

  EXPECT_THAT(Restore(moment)["a"].revoked, ElementsAre("the right to fetch refs/x in a"));
  EXPECT_THAT(RestoreAgain(files_, moment).value()["a"].revoked,
              ElementsAre("the right to fetch refs/x in a"));
}

TEST_F(RestoreTest, ACopyThatWasArchivedBeforeItsPurgeComesBackWithoutTheObject) {
  const git::ObjectId secret = Push(*repository_, "password");
  const git::ObjectId clean = Push(*repository_, "clean");
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository_->partition(), {secret},
                          world_.clock.WallUnix(), {}));
  ArchiveAll();

  const RestoreOptions options{.is_archived_meanwhile = true, .keeps_all_objects = true};
  ASSERT_TRUE(RestoreRepository(files_, ReadContents(files_, {}).value().repositories.at(0),
                                options, *world_.node, *world_.Create("copy").value())
                  .end);
  ArchiveAll();

  EXPECT_TRUE(Restore()["copy"].end);
  EXPECT_EQ(RestoredMain("copy"), clean);
  EXPECT_FALSE(RestoredHas("copy", secret));
}

TEST_F(RestoreTest, AForkSharesOnlyABaseThatIsNewerThanThePurgesOfItsOrigin) {
  const git::ObjectId secret = Push(*repository_, "password");
  const git::ObjectId clean = Push(*repository_, "clean");
  ArchiveAll();
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository_->partition(), {secret},
                          world_.clock.WallUnix(), {}));
  world_.clock.ahead = std::chrono::seconds(2);
  const PartitionId early = Fork("a", "early", clean)->partition();
  ArchiveAll();
  world_.PassTo(std::chrono::hours(1));  // More than clocks may differ.
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *repository_,
                    world_.clock.WallUnix(), {}));
  const PartitionId late = Fork("a", "late", clean)->partition();
  ArchiveAll();

  EXPECT_EQ(FilesOf(early, ".pack").size(), 1U);
  EXPECT_EQ(FilesOf(late, ".pack").size(), 0U);
  EXPECT_TRUE(Restore()["late"].end);
  EXPECT_EQ(RestoredMain("late"), clean);
  EXPECT_FALSE(RestoredHas("late", secret));
}

TEST_F(RestoreTest, NoStateWithAPurgedObjectIsServed) {
  const git::ObjectId secret = Push(*repository_, "password");
  Push(*repository_, "clean");
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository_->partition(), {secret},
                          world_.clock.WallUnix(), {}));
  ArchiveAll();
  const Handle copy = world_.Create("copy").value();
  const auto is_served = [&] {
    return CheckIsRestored(copy->transactions().LocalSnapshot().value(), "copy").has_value();
  };
  std::jthread client([&](const std::stop_token& ended) {
    while (!ended.stop_requested()) {
      // The mark precedes the object, and must outlast it.
      const bool had_it = copy->objects().Contains(secret).value();
      const bool served = is_served();
      ASSERT_FALSE(had_it && served && copy->objects().Contains(secret).value());
      std::this_thread::yield();
    }
  });

  EXPECT_TRUE(RestoreRepository(files_, ReadContents(files_, {}).value().repositories.at(0),
                                {.refuses_pushes = true}, *world_.node, *copy)
                  .end);
  client = {};
  EXPECT_TRUE(is_served());
}

TEST_F(RestoreTest, ACopyRecordsNoPurgeOfAnObjectThatItNeeds) {
  const git::ObjectId again = Push(*repository_, "pushed again");
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository_->partition(), {again},
                          world_.clock.WallUnix(), {}));
  ArchiveAll();

  const Handle copy = world_.Create("copy").value();
  ASSERT_TRUE(RestoreRepository(files_, ReadContents(files_, {}).value().repositories.at(0),
                                {.is_archived_meanwhile = true}, *world_.node, *copy)
                  .end);
  const txn::Snapshot meta = txn::AwaitSnapshot(world_.node->meta()).value();
  EXPECT_EQ(FindLastPurge(meta, copy->partition()).value(), 0);
}

TEST_F(RestoreTest, AForkSharesPacksAndGetsNoOtherObjectsOfItsOrigin) {
  const git::ObjectId main = Push(*repository_, "public");
  const git::ObjectId hidden = Push(*repository_, "private", {main}, "refs/hidden/x");
  const PartitionId fork = Fork("a", "fork", main)->partition();
  ArchiveAll();
  EXPECT_THAT(FilesOf(fork, ".pack"), ::testing::IsEmpty());

  for (const bool has_origin : {true, false}) {
    EXPECT_TRUE(Restore()["fork"].end);
    EXPECT_EQ(RestoredMain("fork"), main);
    EXPECT_FALSE(RestoredHas("fork", hidden));
    EXPECT_EQ(Restoration().node->catalog().FindOrigin("fork").has_value(), has_origin);
    static_cast<void>(world_.Delete("a"));
    ArchiveAll();
  }
}

class RestoredFamilyTest : public RestoreTest {
 protected:
  // Large enough to stay shared.
  git::ObjectId PushNoise() {
    std::string noise(200 << 10, ' ');
    std::ranges::generate(noise,
                          [prng = Prng(1)]() mutable { return static_cast<char>(prng.Next()); });
    return Push(*repository_, noise);
  }
  bool RestoredShares(const std::string& name, const git::ObjectId& id) {
    return Restoration().Find(name).value()->objects().SharesAnyOf({id}).value();
  }
};

TEST_F(RestoredFamilyTest, APurgeRewritesOnlyTheSharedPacksThatHaveItsObjects) {
  const git::ObjectId common = PushNoise();
  const git::ObjectId secret = Push(*repository_, "password", {common});
  const Handle fork = Fork("a", "fork", secret);
  ArchiveAll();
  const git::ObjectId clean = Push(*fork, "clean", {common});
  const git::ObjectId later = Push(*repository_, "later", {common});
  ArchiveAll();

  for (const Handle& purged : {fork, repository_}) {
    ASSERT_TRUE(RecordPurge(world_.node->meta(), purged->partition(), {secret},
                            world_.clock.WallUnix(), {}));
    ArchiveAll();
    EXPECT_TRUE(Restore()["fork"].end);

    EXPECT_EQ(RestoredMain("fork"), clean);
    EXPECT_FALSE(RestoredHas("fork", secret) || RestoredHas("fork", later));
    EXPECT_FALSE(RestoredShares("fork", secret));
    EXPECT_FALSE(Restoration().Find("fork").value()->objects().HasDroppedInOwnPacks().value());
    EXPECT_EQ(RestoredShares("fork", common), purged == repository_);
    EXPECT_LT(Restoration().Find("fork").value()->objects().Measure()->bytes, 300U << 10);
  }
}

TEST_F(RestoredFamilyTest, ForksOfDeletedOriginsShareWithEachOther) {
  const git::ObjectId common = PushNoise();
  Fork("a", "middle", common);
  Fork("middle", "early", common);
  const git::ObjectId later = Push(*repository_, "later", {common});
  const git::ObjectId own = Push(*Fork("a", "late", later), "own", {later});
  ArchiveAll();

  for (const char* deleted : {"middle", "a"}) {
    ASSERT_TRUE(world_.Delete(deleted));
    ArchiveAll();
    for (const auto& [name, restored] : Restore()) {
      EXPECT_TRUE(restored.end) << name;
      EXPECT_TRUE(RestoredShares(name, common)) << name << " without " << deleted;
    }
    EXPECT_EQ(RestoredMain("early"), common);
    EXPECT_FALSE(RestoredHas("early", later) || RestoredHas("early", own));
  }
}

TEST_F(RestoredFamilyTest, AForkWithoutReferencesKeepsNoInheritedObjects) {
  const git::ObjectId secret = Push(*repository_, "private");
  const auto configure = [](const txn::Snapshot&, const Handle& fork,
                            txn::Transaction& transaction) {
    return transaction.StageHead(fork->id(),
                                 {.id = {}, .peeled = std::nullopt, .symref = "refs/heads/other"});
  };
  ASSERT_TRUE(world_.node->repositories().Fork(
      {.from = "a", .to = "fork", .actor = "ann", .stage_refs = configure}));
  ArchiveAll();

  EXPECT_TRUE(Restore()["fork"].end);

  EXPECT_EQ(Restoration().node->catalog().FindOrigin("fork"), "a");
  EXPECT_FALSE(RestoredHas("fork", secret));
}

// In format 1, a leader that came back wrote entries 9 to 11 again, without the purged value of entry 9.
TEST_F(RestoreTest, SegmentsOfFormatOneThatDisagreeAreRestored) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  Push(*repository_, "password", {first}, "refs/heads/side");
  ArchiveAll();
  const PartitionId partition = repository_->partition();
  const std::vector<SegmentName> names = ListTimelines(files_, partition)->at(1);
  const Segment second = ReadSegment(files_, partition, names[1])->segment;
  const txn::CommittedChange& change = second.changes[0];
  const SegmentRange range{.after = second.range.after, .last = second.range.last.Next()};
  const std::string again = fmt::format(
      "quorate changes 1\nrepository a\nformat sha1\nrange {}\npack - -\n"
      "change {} {} {} -\nchange {} 0 {} -\nrefs {}\n",
      range.ToString(), change.lsn.value, change.time_unix_micros, HexEncode(change.transaction_id),
      range.last.value, std::string(32, 'd'),
      ReadSegment(files_, partition, names[0])->segment.refs_digest);
  ASSERT_TRUE(
      files_.Write(FolderOf(partition) + SegmentName{.range = range}.ToString(), Seal(again)));

  const Restored restored = Restore()["a"];
  EXPECT_TRUE(restored.end);
  EXPECT_EQ(restored.last, range.last);
}

TEST_F(RestoreTest, DamageBelowServerGivesNoRights) {
  using access::Key;
  const std::string ann = Key{.kind = Key::Kind::kUser, .first = "ann"}.Encode();
  const std::string token = access::KeyOfToken("stolen").Encode();
  ServerState server{
      .records = {{ann, access::Encode(access::User{.administrator = true})},
                  {token, access::Encode(access::Token{.user = "ann", .name = "stolen"})}},
      .damage = {Damaged("server/a", "it is missing")}};
  const auto find = [this](const std::string& key) {
    return txn::AwaitSnapshot(world_.node->meta())->FindKey(key).value();
  };

  ASSERT_TRUE(RestoreAccess(server, world_.node->metadata(), Now()));
  EXPECT_FALSE(find(token));
  EXPECT_FALSE(access::DecodeUser(find(ann).value_or(""))->administrator);

  server.records.clear();
  ASSERT_TRUE(RestoreAccess(server, world_.node->metadata(), Now()));
  EXPECT_TRUE(find(Key{.kind = Key::Kind::kUser, .first = "restored"}.Encode()))
      << "without users everybody is admitted";
}

}  // namespace
}  // namespace quorate::archive
