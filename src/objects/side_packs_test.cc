// Packs beside the log that another node copies before the entry that names them.
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "env/testing/file_system_wrapper.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

class StagedSyncWatch final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Status Sync(const std::string& path) override {
    if (path.ends_with("/staged")) {
      std::exchange(before_next, [] {})();
      ++syncs;
    }
    return below().Sync(path);
  }

  std::function<void()> before_next = [] {};
  int syncs = 0;
};

class SidePacksTest : public ObjectStoreFixture {
 protected:
  // The store has the pack; another one gets a copy.
  void SetUp() override {
    ObjectStoreFixture::SetUp();
    const std::string pack = Large(3, 100'000);
    Install(pack);
    digest_ = Sha256(pack);
    other_ = ObjectStore::Open(directory_.path() + "/2", GetParam(), watched_, children_, random_,
                               options_)
                 .value();
  }
  Status Copy() {
    return other_->CopySidePack({digest_}, [this](PackPart part, std::uint64_t offset) {
      return store_->ReadSidePack(digest_, part, offset, 1 << 20);
    });
  }
  void SweepTwice(Lsn applied) {
    ASSERT_TRUE(other_->DropRefusedPacks(applied));
    ASSERT_TRUE(other_->DropRefusedPacks(applied));
  }
  bool HasCopy() { return other_->ReadSidePack(digest_, PackPart::kIndex, 0, 1).has_value(); }

  StagedSyncWatch watched_{files_};
  Sha256Digest digest_;
  std::unique_ptr<ObjectStore> other_;
};

TEST_P(SidePacksTest, ACopyStaysForItsEntry) {
  EXPECT_FALSE(other_->KeepSidePack({digest_, Lsn{1}}));
  const Status copied = Copy();
  ASSERT_TRUE(copied) << copied.error().ToString();
  EXPECT_TRUE(other_->KeepSidePack({digest_, Lsn{1}}));
}

// The entry arrives between the rename and the sync.
TEST_P(SidePacksTest, ACopyCountsOnlyOnceItsNameIsDurable) {
  watched_.before_next = [this] {
    EXPECT_TRUE(other_->KeepSidePack({digest_, Lsn{1}}));
    EXPECT_EQ(watched_.syncs, 1);
  };
  ASSERT_TRUE(Copy());
  EXPECT_TRUE(other_->KeepSidePack({digest_, Lsn{1}}));
  EXPECT_EQ(watched_.syncs, 2) << "a finished copy needs no further sync";
}

// A client pushed the same again, and the second entry waits for a majority.
TEST_P(SidePacksTest, AnInstalledPackStaysForALaterEntryThatNamesIt) {
  const auto repack_all = [this](Lsn durable) {
    Install(Large(2, 100'000));
    ASSERT_TRUE(store_->Repack({.durable = durable, .everything = true}));
  };
  const PackRecord record = Install(Large(3, 100'000));
  EXPECT_TRUE(store_->KeepSidePack({digest_, Lsn{100}}));
  repack_all(Lsn{99});
  ASSERT_TRUE(store_->Install(Lsn{100}, record, nullptr));

  store_->KeepFor({digest_, Lsn{101}});
  repack_all(Lsn{100});
  ASSERT_TRUE(store_->Install(Lsn{101}, record, nullptr));

  Reopen();
  ASSERT_TRUE(store_->DropStagedExcept({{digest_, Lsn{102}}}));
  repack_all(Lsn{101});
  EXPECT_TRUE(store_->Install(Lsn{102}, record, nullptr));

  repack_all(Lsn{102});
  EXPECT_FALSE(store_->KeepSidePack({digest_, Lsn{103}}));
}

// Two pushes share one staged file, which the entry of the faster one moves into place.
TEST_P(SidePacksTest, AnInstalledPackStaysForAPushThatHasNoEntryYet) {
  std::unique_ptr<QuarantinedPack> slower = Receive(Large(4, 100'000)).value();
  ASSERT_TRUE(slower->Persist());
  const PackRecord record = Install(Large(4, 100'000));

  ASSERT_TRUE(store_->Repack({.durable = newest_, .everything = true}));

  EXPECT_TRUE(Install(record, std::move(slower)));
}

TEST_P(SidePacksTest, ThePackOfARefusedPushGoes) {
  ASSERT_TRUE(Copy());
  ASSERT_TRUE(other_->DropRefusedPacks(Lsn{}));
  ASSERT_TRUE(Copy());  // The client tries again.
  ASSERT_TRUE(other_->DropRefusedPacks(Lsn{}));
  EXPECT_TRUE(HasCopy());
  ASSERT_TRUE(other_->DropRefusedPacks(Lsn{}));
  EXPECT_FALSE(HasCopy());
  ASSERT_TRUE(Copy());  // And again, much later.
  EXPECT_TRUE(other_->KeepSidePack({digest_, Lsn{1}}));
}

// Each purge sweeps, so two sweeps may follow each other at once.
TEST_P(SidePacksTest, ThePackOfAnUnappliedEntryIsNotTakenForRefused) {
  ASSERT_TRUE(Copy());
  ASSERT_TRUE(other_->KeepSidePack({digest_, Lsn{7}}));  // As a follower.
  SweepTwice(Lsn{6});
  other_->KeepFor({digest_, Lsn{8}});  // As the leader.
  SweepTwice(Lsn{7});
  ASSERT_TRUE(other_->DropStagedExcept({{digest_, Lsn{9}}}));  // At a start.
  SweepTwice(Lsn{8});
  EXPECT_TRUE(HasCopy());

  SweepTwice(Lsn{9});  // Other entries have taken those places.
  EXPECT_FALSE(HasCopy());
}

TEST_P(SidePacksTest, AHeldCopyIsNotTakenForRefused) {
  std::shared_ptr<const void> hold = other_->HoldSidePack({digest_});
  ASSERT_TRUE(Copy());
  SweepTwice(Lsn{6});
  EXPECT_TRUE(HasCopy());

  hold.reset();
  SweepTwice(Lsn{6});
  EXPECT_FALSE(HasCopy());
}

TEST_P(SidePacksTest, OtherBytesAreNotTaken) {
  const Status copied =
      other_->CopySidePack({digest_}, [](PackPart, std::uint64_t offset) -> Result<std::string> {
        return std::string(offset == 0 ? "no pack" : "");
      });
  EXPECT_EQ(copied.error().code(), Code::kCorruption);
  EXPECT_FALSE(HasCopy());
}

INSTANTIATE_TEST_SUITE_P(Formats, SidePacksTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
