#include "archive/archiver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "archive/folder.h"
#include "cluster/testing/world.h"
#include "env/testing/file_system_wrapper.h"
#include "env/testing/temporary_folder.h"
#include "git/repository_config.h"
#include "txn/blocking.h"
#include "txn/changes.h"

namespace quorate::archive {
namespace {

// Throws instead of writing a file into one folder.
class ThrowingFiles final : public env::FileSystemWrapper {
 public:
  ThrowingFiles(env::FileSystem& below, std::string folder)
      : FileSystemWrapper(below), folder_(std::move(folder)) {}

  Result<std::unique_ptr<env::WritableFile>> NewFile(const std::string& path) override {
    if (path.find(folder_) != std::string::npos) {
      throw std::length_error("odd content");
    }
    return below().NewFile(path);
  }

 private:
  const std::string folder_;
};

class ArchiverTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(world_.Open()); }

  static Status Configure(cluster::Repository& repository, std::vector<std::string> values) {
    QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
    txn::Transaction transaction = QUORATE_TRY(repository.transactions().Begin({}));
    QUORATE_TRY(transaction.StageConfig(repository.id(), "a.b", std::nullopt, std::move(values)));
    QUORATE_TRY(txn::AwaitCommit(repository.transactions(), std::move(transaction)));
    return Ok();
  }
  static bool Eventually(const std::function<bool()>& condition) {
    for (int i = 0; i < 2400 && !condition(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
    return condition();
  }

  const env::TemporaryFolder folder_;
  cluster::World world_{folder_.path() + "/data", cluster::LogMode::kRaft};
  env::ThreadPool pool_{{.name = "archive", .threads = 2}};
};

TEST_F(ArchiverTest, AnExceptionIsReportedForItsRepositoryAndSparesTheOthers) {
  const std::shared_ptr<cluster::Repository> bad = world_.Create("bad").value();
  const std::shared_ptr<cluster::Repository> good = world_.Create("good").value();
  ASSERT_TRUE(Configure(*bad, {"1"}) && Configure(*good, {"1"}));
  const std::string path = folder_.path() + "/archive";
  ASSERT_TRUE(world_.files.CreateDirectories(path));
  ThrowingFiles files(world_.files, FolderOf(bad->partition()));
  Archiver archiver(ArchiveFiles(std::make_unique<Folder>(path, files)),
                    {.node = *world_.node,
                     .pool = pool_,
                     .files = files,
                     .timers = world_.timers,
                     .clock = world_.clock,
                     .random = world_.random,
                     .logger = world_.logger,
                     .metrics = world_.metrics});
  archiver.Start();

  const ArchiveFiles written(std::make_unique<Folder>(path, world_.files));
  EXPECT_TRUE(Eventually([&] {
    return !archiver.Describe().failing.empty() &&
           !ListSegments(written, good->partition()).value().empty();
  }));
  EXPECT_THAT(archiver.Describe().failing,
              ::testing::ElementsAre(::testing::Pair("bad", "unexpected exception: odd content")));
  archiver.Stop();
}

// A segment has what one call returns.
TEST_F(ArchiverTest, LargeChangesAreReadInSeveralSteps) {
  const std::shared_ptr<cluster::Repository> repository = world_.Create("a").value();
  for (int i = 0; i < 36; ++i) {
    const std::string value(git::kConfigValueBytesMax, i % 2 == 0 ? 'a' : 'b');
    ASSERT_TRUE(Configure(*repository, std::vector(git::kConfigValuesMax, value)));
  }
  const txn::Snapshot snapshot = txn::AwaitSnapshot(repository->transactions()).value();
  const txn::Consumer reader = {.repository = repository->id(), .name = "", .acknowledged = {}};
  EXPECT_LT(txn::ReadChanges(snapshot, reader, 10'000).value().size(), 36);
}

}  // namespace
}  // namespace quorate::archive
