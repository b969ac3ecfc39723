#include "archive/write/renew.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <mutex>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "archive/testing/archive_fixture.h"
#include "env/testing/file_system_wrapper.h"

namespace quorate::archive {
namespace {

// The order in which the files of all writers appear. A file appears whole and durable (folder_test.cc), and nothing else is
// visible. So a crash of all nodes leaves a prefix of this list.
struct Appearances {
  std::mutex mutex;
  std::vector<std::string> paths;
};

class RecordingFiles final : public env::FileSystemWrapper {
 public:
  RecordingFiles(env::FileSystem& below, Appearances& appearances, std::function<void()> before)
      : FileSystemWrapper(below), appearances_(appearances), before_(std::move(before)) {}

  Status Rename(const std::string& from, const std::string& to) override {
    before_();
    const std::lock_guard lock(appearances_.mutex);
    appearances_.paths.push_back(to);
    return below().Rename(from, to);
  }

 private:
  Appearances& appearances_;
  const std::function<void()> before_;
};

class RenewCrashTest : public OneRepositoryFixture {
 protected:
  void PushNext() {
    commits_.push_back(Push(*repository_, std::to_string(commits_.size()),
                            commits_.empty() ? Ids() : Ids{commits_.back()}));
  }
  // Calls `interfere` before the renewal publishes its file with that number.
  Result<Lsn> RenewWith(int file, const std::function<void()>& interfere,
                        const std::stop_token& cancelled = {}) {
    RecordingFiles disk(world_.files, appearances_, [&] {
      if (file-- == 0) {
        interfere();
      }
    });
    ArchiveFiles files(std::make_unique<Folder>(target_, disk, "renew"));
    return Renew(files, world_.node->metadata(), world_.node->repositories(), *repository_,
                 world_.clock.WallUnix(), cancelled);
  }

  void ExpectEachCrashIsRestored() {
    namespace fs = std::filesystem;
    const std::string whole = target_ + ".whole";
    fs::rename(target_, whole);
    std::ptrdiff_t reached = 0;
    for (const std::string& path : appearances_.paths) {
      SCOPED_TRACE("after " + path);
      fs::create_directories(fs::path(path).parent_path());
      fs::copy_file(whole + path.substr(target_.size()), path, fs::copy_options::skip_existing);
      if (!fs::exists(target_ + "/server")) {
        continue;
      }
      const Restored restored = Restore().at("a");
      EXPECT_TRUE(restored.end || restored.is_behind) << restored.end.error().ToString();
      EXPECT_THAT(restored.warnings, ::testing::IsEmpty());
      EXPECT_THAT(FindDamage(), ::testing::IsEmpty());
      const auto main = RestoredMain("a");
      const std::ptrdiff_t count =
          main ? std::ranges::find(commits_, *main) - commits_.begin() + 1 : 0;
      EXPECT_GE(count, std::exchange(reached, count));
    }
    EXPECT_EQ(reached, std::ssize(commits_));
  }

  Ids commits_;
  Appearances appearances_;
  RecordingFiles of_leader_{world_.files, appearances_, [] {}};
};

// A renewal publishes a pack and its segment, and then a pack and its base. The first one races for the first segment.
TEST_F(RenewCrashTest, NoCrashBesideTheLeaderLeavesDamage) {
  Start({}, &of_leader_);
  Finish();
  for (const int file : {1, 0, 2, 3}) {
    PushNext();
    ASSERT_TRUE(RenewWith(file, [this] {
      PushNext();
      Start({}, &of_leader_);
      Finish();
    }));
    PushNext();
    std::stop_source stop;
    static_cast<void>(RenewWith(
        file, [&stop] { stop.request_stop(); }, stop.get_token()));
  }
  Start({}, &of_leader_);
  Finish();

  ExpectEachCrashIsRestored();
}

}  // namespace
}  // namespace quorate::archive
