#include "archive/storage/folder.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <future>

#include "env/posix/file_system.h"
#include "env/testing/power_cut_files.h"
#include "env/testing/temporary_folder.h"

namespace quorate::archive {
namespace {

// Ends the process at the `fatal`-th call, then cuts the power. Returns whether the process got that far.
bool EndsIntact(std::uint64_t fatal, bool names_kept, env::PowerCutFiles::Bytes unsynced) {
  const std::string name = "repositories/2/a";
  const env::TemporaryFolder place;
  env::PosixFileSystem posix;
  env::PowerCutFiles files(posix, place.path());
  Folder folder(place.path(), files, "1");
  files.EndAt(fatal);
  const Status written = folder.Write(name, [](const Folder::Append& append) -> Status {
    QUORATE_TRY(append("first "));
    return append("second");
  });
  const bool ended = files.ended();
  files.CutPower(names_kept ? files.unsynced() : 0, unsynced);

  std::string text;
  const Status found = folder.Read(name, [&text](std::string_view bytes) {
    text += bytes;
    return Ok();
  });
  EXPECT_TRUE(found || !written) << "call " << fatal << ": what was written is gone";
  EXPECT_TRUE(!found || text == "first second") << "call " << fatal << ": " << text;
  EXPECT_TRUE(folder.RemoveUnfinished("repositories/2"));
  const auto names = folder.List("repositories/2", Storage::Sizes::kOmitted).value();
  EXPECT_EQ(names.size(), found ? 1U : 0U);
  return ended;
}

TEST(FolderTest, AFileIsThereWholeOrNotAtAllWhateverCallIsTheLast) {
  using Bytes = env::PowerCutFiles::Bytes;
  for (const Bytes unsynced : {Bytes::kKept, Bytes::kTorn, Bytes::kGone}) {
    for (const bool names_kept : {false, true}) {
      std::uint64_t fatal = 1;
      while (EndsIntact(fatal, names_kept, unsynced)) {
        ++fatal;
      }
      EXPECT_GT(fatal, 5U);
    }
  }
}

}  // namespace
TEST(FolderTest, AFileIsNeverReplaced) {
  const env::TemporaryFolder place;
  env::PosixFileSystem files;
  Folder folder(place.path(), files);
  for (const char* const text : {"first", "second"}) {
    EXPECT_TRUE(folder.Write("a/b", [text](const Folder::Append& append) { return append(text); }));
  }
  EXPECT_EQ(files.ReadFile(place.path() + "/a/b").value(), "first");
  EXPECT_EQ(files.List(place.path() + "/a").value().size(), 1U);
}

TEST(FolderTest, OtherAccountsCanReadNeitherNewFilesNorEarlierOnes) {
  const mode_t umask = ::umask(022);
  const env::TemporaryFolder place;
  const std::string top = place.path() + "/top";
  env::PosixFileSystem files;
  EXPECT_TRUE(files.CreateDirectories(top + "/earlier"));
  Folder folder(top, files);
  for (const char* const name : {"a/b/c", "d/e", "f"}) {
    EXPECT_TRUE(folder.Write(name, [](const Folder::Append& append) { return append("text"); }));
  }
  ::umask(umask);

  for (const auto& entry : std::filesystem::recursive_directory_iterator(top)) {
    EXPECT_EQ(static_cast<int>(entry.status().permissions()), entry.is_directory() ? 0700 : 0600)
        << entry.path();
  }
  EXPECT_EQ(static_cast<int>(std::filesystem::status(top).permissions()), 0755);
}

TEST(FolderTest, ATargetThatIsGoneIsNotCreated) {
  const env::TemporaryFolder place;
  env::PosixFileSystem files;
  Folder folder(place.path() + "/gone", files);
  EXPECT_FALSE(folder.Write("a/b", [](const Folder::Append& append) { return append("text"); }));
  EXPECT_FALSE(files.Exists(place.path() + "/gone"));
}

// Opening a pipe waits for its other end, as a call on a dead NFS mount waits for its server.
TEST(FolderTest, AStopLeavesACallBehindThatHangs) {
  static env::PosixFileSystem files;
  const env::TemporaryFolder place;
  const std::string pipe = place.path() + "/pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  std::stop_source cancelled;
  const Folder folder(place.path(), files, "", cancelled.get_token());
  auto read = std::async(std::launch::async, [&] {
    return folder.Read("pipe", [](std::string_view) { return Ok(); });
  });
  EXPECT_EQ(read.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);

  cancelled.request_stop();
  EXPECT_EQ(read.get().error().code(), Code::kUnavailable);
  ::close(::open(pipe.c_str(), O_RDWR));
}

}  // namespace quorate::archive
