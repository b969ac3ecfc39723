#include "cluster/disk/data_directory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "env/posix/file_system.h"
#include "env/testing/power_cut_files.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cluster {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class DataDirectoryTest : public testing::Test {
 protected:
  Result<std::unique_ptr<DataDirectory>> Open() { return DataDirectory::Open(path_, files_); }

  void Found() {
    ASSERT_TRUE(files_.CreateDirectories(path_ + "/db"));
    ASSERT_TRUE(Open().value()->MarkBootstrapped());
  }

  Error OpenError() {
    Result<std::unique_ptr<DataDirectory>> opened = Open();
    return opened ? Error(Code::kInternal, "it opened") : std::move(opened).error();
  }

  const env::TemporaryFolder folder_;
  const std::string path_ = folder_.path() + "/deep/data";
  env::PosixFileSystem files_;
};

TEST_F(DataDirectoryTest, IsFoundedOnlyOnceItSaysSo) {
  EXPECT_FALSE(Open().value()->bootstrapped());
  EXPECT_FALSE(Open().value()->bootstrapped());

  Found();

  EXPECT_TRUE(Open().value()->bootstrapped());
  EXPECT_EQ(files_.ReadFile(path_ + "/VERSION").value(), "quorate data 9\n");
}

TEST_F(DataDirectoryTest, OpensAfterAPowerCutAtAnyStepOfItsFirstStart) {
  for (const bool names_stay : {false, true}) {
    for (std::uint64_t fatal = 1, ended = 1; ended != 0; ++fatal) {
      env::PowerCutFiles files(files_, folder_.path());
      files.EndAt(fatal);
      const auto found = [&]() -> Status {
        const auto directory = QUORATE_TRY(DataDirectory::Open(path_, files));
        QUORATE_TRY(files.CreateDirectories(directory->database()));
        QUORATE_TRY(directory->MarkBootstrapped());
        return directory->MarkClusterVersion(7);
      };
      ended = found() ? 0 : 1;
      files.CutPower(names_stay ? files.unsynced() : 0, env::PowerCutFiles::Bytes::kGone);

      const auto again = Open();
      ASSERT_TRUE(again) << fatal << ": " << again.error().ToString();
      EXPECT_TRUE(ended != 0 || (*again)->bootstrapped());
      ASSERT_TRUE(files_.RemoveAll(folder_.path() + "/deep"));
    }
  }
}

TEST_F(DataDirectoryTest, ASecondOneIsRefusedAndSaysWhoHasIt) {
  const auto first = Open().value();

  const Error refused = OpenError();

  EXPECT_EQ(refused.code(), Code::kAlreadyExists);
  EXPECT_EQ(refused.message(), "data directory " + path_ + " is in use by another process (pid " +
                                   std::to_string(::getpid()) + ")");
}

TEST_F(DataDirectoryTest, RefusesVersionsThatItDoesNotKnow) {
  Found();

  ASSERT_TRUE(files_.WriteFile(path_ + "/VERSION", "quorate data 11\n"));
  const Error later = OpenError();
  ASSERT_TRUE(files_.WriteFile(path_ + "/VERSION", "8\n"));
  const Error strange = OpenError();

  EXPECT_EQ(later.code(), Code::kInvalidArgument);
  EXPECT_THAT(later.message(), HasSubstr("was written by another release: 'quorate data 11'"));
  EXPECT_THAT(later.message(), HasSubstr("this binary knows 'quorate data 10'"));
  EXPECT_EQ(strange.code(), Code::kInvalidArgument);
  EXPECT_THAT(strange.message(), HasSubstr("has a strange VERSION: '8'"));
}

TEST_F(DataDirectoryTest, TheClusterVersionIsMarkedOnceItIsFounded) {
  const auto data = Open().value();
  ASSERT_TRUE(data->MarkClusterVersion(7));
  EXPECT_FALSE(files_.Exists(path_ + "/VERSION")) << "a first start that is cut off begins anew";
  ASSERT_TRUE(data->MarkBootstrapped());
  ASSERT_TRUE(data->MarkClusterVersion(6));
  EXPECT_EQ(files_.ReadFile(path_ + "/VERSION").value(), "quorate data 9\n");
  ASSERT_TRUE(data->MarkClusterVersion(7));
  EXPECT_EQ(files_.ReadFile(path_ + "/VERSION").value(), "quorate data 10\n");
}

TEST_F(DataDirectoryTest, AnOldDirectoryOpensAndBecomesCurrentOnlyWhenItsNodeStarts) {
  Found();
  for (int version = 2; version <= 9; ++version) {
    const std::string text = "quorate data " + std::to_string(version) + "\n";
    ASSERT_TRUE(files_.WriteFile(path_ + "/VERSION", text));

    const auto opened = DataDirectory::Open(path_, files_);
    ASSERT_TRUE(opened) << opened.error().ToString();
    EXPECT_TRUE((*opened)->bootstrapped());
    EXPECT_EQ(files_.ReadFile(path_ + "/VERSION").value(), text);
    ASSERT_TRUE((*opened)->MarkBootstrapped());
    EXPECT_EQ(files_.ReadFile(path_ + "/VERSION").value(), "quorate data 9\n");
  }
}

TEST_F(DataDirectoryTest, RefusesADirectoryWithSomethingElseInIt) {
  ASSERT_TRUE(files_.CreateDirectories(path_));
  ASSERT_TRUE(files_.WriteFile(path_ + "/thesis.tex", "x"));

  const Error refused = OpenError();

  EXPECT_EQ(refused.code(), Code::kInvalidArgument);
  EXPECT_THAT(refused.message(), HasSubstr("'thesis.tex'"));
  EXPECT_TRUE(files_.Exists(path_ + "/thesis.tex"));
}

TEST_F(DataDirectoryTest, OpeningEmptiesViewsAndKeepsPartitions) {
  {
    const auto data = Open().value();
    ASSERT_TRUE(files_.WriteFile(data->views() + "/stale", "x"));
    ASSERT_TRUE(files_.CreateDirectories(data->partition(StorageId{12}) + "/objects"));
    ASSERT_TRUE(files_.CreateDirectories(data->partition(StorageId{3})));
    ASSERT_TRUE(files_.CreateDirectories(path_ + "/partitions/not-a-number"));
  }

  const auto data = Open().value();

  EXPECT_THAT(files_.List(data->views()).value(), IsEmpty());
  EXPECT_THAT(data->PartitionDirectories().value(), ElementsAre(StorageId{3}, StorageId{12}));
  ASSERT_TRUE(data->RemovePartition(StorageId{12}));
  EXPECT_THAT(data->PartitionDirectories().value(), ElementsAre(StorageId{3}));
}

TEST_F(DataDirectoryTest, NamesThePlacesWhereAnotherDiskMayBeMounted) {
  const std::string partitions = path_ + "/partitions";
  EXPECT_THAT(Open().value()->Places().value(), ElementsAre(path_, partitions));

  ASSERT_TRUE(files_.CreateDirectories(path_ + "/db"));
  EXPECT_THAT(Open().value()->Places().value(), ElementsAre(path_, partitions, path_ + "/db"));
}

}  // namespace
}  // namespace quorate::cluster
