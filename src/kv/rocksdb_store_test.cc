#include "kv/rocksdb_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "env/testing/loggers.h"
#include "env/testing/manual_env.h"
#include "env/testing/temporary_folder.h"
#include "kv/group_writer.h"

namespace quorate::kv {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class RocksDbStoreTest : public ::testing::Test {
 protected:
  std::string path() const { return folder_.path() + "/db"; }

  Result<std::unique_ptr<RocksDbStore>> TryOpen(const RocksDbOptions& options = {}) {
    return RocksDbStore::Open(path(), options, logger_);
  }
  std::unique_ptr<RocksDbStore> Open() { return TryOpen().value(); }

  static void Put(Store& store, const std::string& key, std::size_t bytes = 10) {
    WriteBatch batch;
    batch.Put(Family::kLog, key, std::string(bytes, 'v'));
    ASSERT_TRUE(store.Write(std::move(batch), {.sync = true}));
  }

  // The files as they are at this moment, as if the process had been killed now.
  void CopyAside() { fs::copy(path(), folder_.path() + "/copy", fs::copy_options::recursive); }
  void UseCopy() {
    fs::remove_all(path());
    fs::rename(folder_.path() + "/copy", path());
  }

  // The write-ahead log that holds the newest records.
  fs::path NewestLog() const {
    fs::path newest;
    for (const auto& entry : fs::directory_iterator(path())) {
      if (entry.path().extension() == ".log" && fs::file_size(entry.path()) > 0) {
        newest = std::max(newest, entry.path());
      }
    }
    return newest;
  }

  void Overwrite(std::uintmax_t at, const std::string& bytes) const {
    std::fstream log(NewestLog(), std::ios::in | std::ios::out | std::ios::binary);
    log.seekp(static_cast<std::streamoff>(at));
    log << bytes;
  }

  env::TemporaryFolder folder_;
  env::RecordingLogger logger_;
};

// While this object exists, the operating system lets no file of this process grow beyond `bytes`.
class FileSizeLimit {
 public:
  explicit FileSizeLimit(std::uintmax_t bytes) : handler_(::signal(SIGXFSZ, SIG_IGN)) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit limit{.rlim_cur = bytes, .rlim_max = before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~FileSizeLimit() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    ::signal(SIGXFSZ, handler_);
  }
  FileSizeLimit(const FileSizeLimit&) = delete;
  FileSizeLimit& operator=(const FileSizeLimit&) = delete;

 private:
  const sighandler_t handler_;
  rlimit before_{};
};

WriteBatch OneChange(const std::string& key) {
  WriteBatch batch;
  batch.Put(Family::kState, key, "value");
  return batch;
}

TEST_F(RocksDbStoreTest, FirstFailureIsReportedAndNothingIsWrittenAfterIt) {
  std::vector<std::string> reported;
  const auto store = TryOpen({.on_fatal = [&](const Error& error) {
                       reported.push_back(error.message());
                     }}).value();
  Put(*store, "a");
  {
    const FileSizeLimit full(fs::file_size(NewestLog()));
    EXPECT_FALSE(store->Write(OneChange("b"), {.sync = false}));
  }
  // There is space again.
  EXPECT_FALSE(store->Write(OneChange("c"), {.sync = true}));
  EXPECT_THAT(reported, ElementsAre(HasSubstr("write the store")));
}

TEST_F(RocksDbStoreTest, FailedWriteOfAStateEndsTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(
      {
        const auto store = Open();
        Put(*store, "a", 1000);  // The limit holds for stderr as well.
        env::ManualEnv env;
        GroupWriter states(*store, env.NewStrand());
        const FileSizeLimit full(fs::file_size(NewestLog()));
        states.Write(OneChange("b"), [](const Status& /*status*/) { std::_Exit(2); });
      },
      ::testing::ExitedWithCode(1), "^quorate: cannot write the log, stopping: write the store: ");
}

TEST_F(RocksDbStoreTest, KeepsWhatWasWrittenAcrossAKill) {
  auto store = Open();
  Put(*store, "a");
  CopyAside();
  store = nullptr;
  UseCopy();
  EXPECT_TRUE(Open()->Get(Family::kLog, "a").value().has_value());
}

TEST_F(RocksDbStoreTest, NewStoreGivesNoReasonToWarn) {
  Put(*Open(), "a");
  Put(*Open(), "b");
  EXPECT_EQ(logger_.Count("store: "), 0);
}

TEST_F(RocksDbStoreTest, SecondOpenSaysThatTheDirectoryIsInUse) {
  const auto store = Open();
  const auto second = TryOpen();
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code(), Code::kAlreadyExists);
  EXPECT_THAT(second.error().message(), HasSubstr("another process uses this data directory"));
}

TEST_F(RocksDbStoreTest, RecordTornAtTheEndOfTheLogIsDroppedAlone) {
  auto store = Open();
  Put(*store, "a");
  Put(*store, "b", 1000);
  CopyAside();
  store = nullptr;
  UseCopy();
  fs::resize_file(NewestLog(), fs::file_size(NewestLog()) - 500);

  store = Open();
  EXPECT_TRUE(store->Get(Family::kLog, "a").value().has_value());
  EXPECT_FALSE(store->Get(Family::kLog, "b").value().has_value());
}

// A record of several blocks, cut off anywhere. Or cut off at a page, followed by the zeros that a
// file system shows for pages that were allocated and never written.
TEST_F(RocksDbStoreTest, LargeRecordTornAnywhereIsDroppedAlone) {
  auto store = Open();
  Put(*store, "a");
  const std::uintmax_t synced = fs::file_size(NewestLog());
  Put(*store, "b", 100'000);
  CopyAside();
  store = nullptr;
  const std::string pristine = folder_.path() + "/copy";
  for (const std::size_t cut : {1U, 5'000U, 34'464U, 40'000U, 70'000U, 99'990U}) {
    for (const bool zeros : {false, true}) {
      SCOPED_TRACE(testing::Message() << cut << (zeros ? " with zeros" : ""));
      fs::remove_all(path());
      fs::copy(pristine, path(), fs::copy_options::recursive);
      const fs::path log = NewestLog();
      const std::uintmax_t size = fs::file_size(log) - cut;
      fs::resize_file(log, zeros ? std::max(synced, size / 4096 * 4096) : size);
      if (zeros) {
        fs::resize_file(log, size + 200'000);  // The file system's zeros.
      }
      Result<std::unique_ptr<RocksDbStore>> opened = TryOpen();
      if (!opened) {
        ADD_FAILURE() << opened.error().ToString();
        continue;
      }
      EXPECT_TRUE((*opened)->Get(Family::kLog, "a").value().has_value());
      EXPECT_FALSE((*opened)->Get(Family::kLog, "b").value().has_value());
      WriteBatch batch;
      batch.Put(Family::kLog, "c", "");
      EXPECT_TRUE((*opened)->Write(std::move(batch), {.sync = true}));
    }
  }
}

TEST_F(RocksDbStoreTest, LastRecordWithABlockThatNeverReachedTheDiskIsDroppedAlone) {
  auto store = Open();
  Put(*store, "a");
  Put(*store, "b", 100'000);
  CopyAside();
  store = nullptr;
  UseCopy();
  Overwrite(40'000, std::string(8192, '\0'));

  store = Open();
  EXPECT_TRUE(store->Get(Family::kLog, "a").value().has_value());
  EXPECT_FALSE(store->Get(Family::kLog, "b").value().has_value());
  EXPECT_EQ(logger_.Count("when the power went"), 1);
}

TEST_F(RocksDbStoreTest, DamageInTheMiddleOfTheLogRefusesToOpenUntilTheOperatorAcceptsIt) {
  auto store = Open();
  Put(*store, "a");
  Put(*store, "b", 1000);
  Put(*store, "c");
  CopyAside();
  store = nullptr;
  UseCopy();
  Overwrite(500, "x");  // Inside the value of b.

  const auto refused = TryOpen();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), Code::kCorruption);

  store = TryOpen({.accept_damaged_wal = true}).value();
  EXPECT_TRUE(store->Get(Family::kLog, "a").value().has_value());
  EXPECT_FALSE(store->Get(Family::kLog, "c").value().has_value());
}

TEST_F(RocksDbStoreTest, AReaderMayAcceptDamageWhileTheManifestTracksAnOlderLog) {
  auto store = TryOpen({.log_write_buffer_bytes = 64 << 10}).value();
  WriteBatch batch;
  batch.Put(Family::kRaft, "keeps the first log", "");
  ASSERT_TRUE(store->Write(std::move(batch), {.sync = true}));
  for (const char* key : {"a", "b", "c", "d"}) {
    Put(*store, key, 100 << 10);
  }
  store = nullptr;

  store = TryOpen({.read_only = true, .accept_damaged_wal = true}).value();
  EXPECT_TRUE(store->Get(Family::kLog, "d").value().has_value());
}

// RocksDB alone would take the wrong size for the end of the log and drop the rest.
TEST_F(RocksDbStoreTest, WrongSizeOfARecordNearTheEndRefusesToOpen) {
  auto store = Open();
  Put(*store, "a");
  const std::uintmax_t header = fs::file_size(NewestLog());  // Of b.
  Put(*store, "b");
  Put(*store, "c");
  CopyAside();
  store = nullptr;
  for (const std::uintmax_t byte : {4U, 5U}) {
    UseCopy();
    CopyAside();
    Overwrite(header + byte, "\x7f");
    const auto refused = TryOpen();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), Code::kCorruption);
    EXPECT_THAT(refused.error().message(), HasSubstr("changed after it was written"));
  }
}

// The power fails during the next sync after that of a. The page in which the log ended keeps its
// old version, and later pages arrive with whole records.
TEST_F(RocksDbStoreTest, MissingPageThatNoSyncConfirmedIsDroppedWithWhatFollows) {
  auto store = Open();
  Put(*store, "a");
  const std::uintmax_t synced = fs::file_size(NewestLog());
  for (const std::size_t bytes : {1'500U, 40'000U, 100U, 100U}) {
    WriteBatch batch;
    batch.Put(Family::kState, std::to_string(bytes), std::string(bytes, 'v'));
    ASSERT_TRUE(store->Write(std::move(batch), {.sync = false}));
  }
  CopyAside();
  store = nullptr;
  UseCopy();
  Overwrite(synced, std::string(4096 - synced, '\0'));

  for (const bool read_only : {true, false}) {  // The first changes nothing.
    store = TryOpen({.read_only = read_only}).value();
    EXPECT_TRUE(store->Get(Family::kLog, "a").value().has_value());
    EXPECT_FALSE(store->Get(Family::kState, "1500").value().has_value());
    EXPECT_FALSE(store->Get(Family::kState, "40000").value().has_value());
    EXPECT_FALSE(store->Get(Family::kState, "100").value().has_value());
    store = nullptr;
  }
}

TEST_F(RocksDbStoreTest, MissingPageThatASyncConfirmedRefusesToOpen) {
  auto store = Open();
  Put(*store, "a");
  const std::uintmax_t first = fs::file_size(NewestLog());
  Put(*store, "b", 10'000);
  Put(*store, "c");
  CopyAside();
  store = nullptr;
  UseCopy();
  Overwrite(first, std::string(4096 - first, '\0'));
  const auto refused = TryOpen();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), Code::kCorruption);
  EXPECT_THAT(refused.error().message(), HasSubstr("later ones were confirmed"));
}

TEST_F(RocksDbStoreTest, ReadOnlySeesEverythingAndChangesNothing) {
  EXPECT_EQ(TryOpen({.read_only = true}).error().code(), Code::kNotFound);
  EXPECT_FALSE(fs::exists(path()));
  Put(*Open(), "a");

  const auto store = TryOpen({.read_only = true}).value();
  EXPECT_TRUE(store->Get(Family::kLog, "a").value().has_value());
  WriteBatch batch;
  batch.Put(Family::kLog, "b", "");
  EXPECT_FALSE(store->Write(std::move(batch), {}));
}

TEST_F(RocksDbStoreTest, MemoryStaysBoundedHoweverMuchIsWritten) {
  const auto store = TryOpen({.write_buffers_bytes_max = 4 << 20,
                              .log_write_buffer_bytes = 1 << 20,
                              .block_cache_bytes_max = 1 << 20})
                         .value();
  for (int i = 0; i < 64; ++i) {
    WriteBatch batch;
    batch.Put(Family::kLog, std::to_string(i), std::string(1 << 20, 'v'));
    ASSERT_TRUE(store->Write(std::move(batch), {}));
  }
  EXPECT_LT(store->MemoryBytes(), 16U << 20);
}

TEST_F(RocksDbStoreTest, ManyRangeDeletesBeginAFlush) {
  const auto store = TryOpen({.range_deletes_max = 10}).value();
  Put(*store, "kept");
  const fs::path log = NewestLog();
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(NewestLog(), log);
    WriteBatch batch;
    batch.DeleteRange(Family::kLog, std::to_string(i), std::to_string(i) + "z");
    ASSERT_TRUE(store->Write(std::move(batch), {}));
  }
  Put(*store, "later");
  EXPECT_NE(NewestLog(), log) << "a new memtable comes with a new log";
  EXPECT_TRUE(store->Get(Family::kLog, "kept").value());
}

TEST_F(RocksDbStoreTest, ErasedValuesLeaveTheDiskOnceNoReaderNeedsThem) {
  const std::string secret = "correct horse battery staple";
  const auto is_on_disk = [&] {
    return std::ranges::any_of(fs::directory_iterator(path()), [&](const auto& entry) {
      std::ifstream file(entry.path(), std::ios::binary);
      std::string bytes((std::istreambuf_iterator<char>(file)), {});
      return bytes.contains(secret);
    });
  };
  const auto store = Open();
  WriteBatch put;
  put.Put(Family::kLog, "a", secret);
  ASSERT_TRUE(store->Write(std::move(put), {.sync = true}));
  const auto no_time = [] { return Error(Code::kUnavailable, "no time"); };
  ASSERT_TRUE(store->EraseDeleted(Family::kLog, [] { return Ok(); }));  // It is in a table now.
  std::shared_ptr<const Snapshot> reader = store->TakeSnapshot();
  std::unique_ptr<Iterator> walk = store->NewIterator(Family::kLog, "a", "b");
  WriteBatch remove;
  remove.DeleteRange(Family::kLog, "a", "b");
  ASSERT_TRUE(store->Write(std::move(remove), {.sync = true}));
  EXPECT_TRUE(is_on_disk());

  const Status refused = store->EraseDeleted(Family::kLog, no_time);
  EXPECT_EQ(refused.error().message(), "no time");
  EXPECT_EQ(reader->Get(Family::kLog, "a").value(), secret);

  EXPECT_TRUE(store->EraseDeleted(Family::kLog, [&] {
    EXPECT_TRUE(walk == nullptr || is_on_disk());
    if (reader == nullptr) {
      walk.reset();
    }
    reader.reset();
    return Ok();
  }));
  EXPECT_EQ(walk, nullptr);
  EXPECT_FALSE(is_on_disk());
}

// Each flush begins a new write-ahead log, and RocksDB keeps those that other batches need.
TEST_F(RocksDbStoreTest, ErasingDoesNotWaitForLaterWrites) {
  const auto store = Open();
  Put(*store, "a");
  std::jthread writer([&store](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      WriteBatch batch;
      batch.Put(Family::kState, "b", "value");
      batch.Put(Family::kRaft, "b", "value");
      EXPECT_TRUE(store->Write(std::move(batch), {}));
    }
  });
  int waits = 0;
  const Status erased = store->EraseDeleted(Family::kLog, [&waits]() -> Status {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return ++waits < 1000 ? Ok() : Status(Error(Code::kUnavailable, "a file stays for ever"));
  });
  EXPECT_TRUE(erased) << erased.error().message();
}

TEST_F(RocksDbStoreTest, ErasingRemovesATableThatAGetHasReleasedLast) {
  const auto store = Open();
  const std::jthread reader([&store](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      EXPECT_TRUE(store->Get(Family::kLog, "a"));
    }
  });
  for (int round = 0; round < 20; ++round) {
    WriteBatch batch;
    batch.Put(Family::kLog, "a", std::string(1 << 20, 'v'));
    ASSERT_TRUE(store->Write(std::move(batch), {}));
    int waits = 0;
    ASSERT_TRUE(store->EraseDeleted(Family::kLog, [&waits]() -> Status {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      return ++waits < 1000 ? Ok() : Status(Error(Code::kUnavailable, "a file stays for ever"));
    })) << round;
  }
}

// One begins a write-ahead log while the other flushes a family. That family then holds the former log, even if empty.
TEST_F(RocksDbStoreTest, ErasersThatOverlapEndOnAQuietStore) {
  auto store = Open();
  const auto erase = [&store] {
    int waits = 0;
    EXPECT_TRUE(store->EraseDeleted(Family::kLog, [&waits]() -> Status {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      return ++waits < 1000 ? Ok() : Status(Error(Code::kUnavailable, "a file stays for ever"));
    }));
  };
  WriteBatch slow_to_flush;
  for (int key = 0; key < 100'000; ++key) {
    slow_to_flush.Put(Family::kState, std::to_string(key), "value");
  }
  ASSERT_TRUE(store->Write(std::move(slow_to_flush), {.sync = true}));
  const fs::path first_log = NewestLog();
  const auto is_next_log = [&first_log](const fs::path& file) {
    return file.extension() == ".log" && file > first_log;
  };

  std::jthread first(erase);
  while (std::ranges::none_of(fs::directory_iterator(path()), is_next_log)) {
    std::this_thread::yield();
  }
  Put(*store, "a");
  erase();
  first.join();
  store.reset();
  EXPECT_TRUE(Open()->Get(Family::kLog, "a").value());
}

TEST_F(RocksDbStoreTest, PathThatCannotBeMadeIsAnErrorThatNamesIt) {
  const auto store = RocksDbStore::Open(folder_.path() + "/no/such/db", {}, logger_);
  ASSERT_FALSE(store);
  EXPECT_THAT(store.error().message(), HasSubstr("/no/such/db"));
}

}  // namespace
}  // namespace quorate::kv
