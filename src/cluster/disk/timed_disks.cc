#include "cluster/disk/timed_disks.h"

#include <string>
#include <utility>
#include <vector>

namespace quorate::cluster {
namespace {

class TimedFile final : public env::WritableFile {
 public:
  TimedFile(std::unique_ptr<env::WritableFile> below, std::string path, DiskTimes& times)
      : below_(std::move(below)), path_(std::move(path)), times_(times) {}

  Status Append(std::string_view bytes) override {
    const DiskTimes::Operation timed(times_, path_, DiskWork::kWrite, bytes.size());
    return below_->Append(bytes);
  }
  // Both may wait for any amount of data.
  Status WriteBehind() override { return below_->WriteBehind(); }
  Status Close() override { return below_->Close(); }

 private:
  const std::unique_ptr<env::WritableFile> below_;
  const std::string path_;
  DiskTimes& times_;
};

class TimedFiles final : public env::FileSystem {
 public:
  TimedFiles(env::FileSystem& below, std::shared_ptr<DiskTimes> times)
      : below_(below), times_(std::move(times)) {}

  Status CreateDirectories(const std::string& path) override {
    const DiskTimes::Operation timed(*times_, path, DiskWork::kWrite);
    return below_.CreateDirectories(path);
  }
  Status WriteFile(const std::string& path, std::string_view contents) override {
    const DiskTimes::Operation timed(*times_, path, DiskWork::kWrite, contents.size());
    return below_.WriteFile(path, contents);
  }
  Result<std::unique_ptr<env::WritableFile>> NewFile(const std::string& path) override {
    const DiskTimes::Operation timed(*times_, path, DiskWork::kWrite);
    std::unique_ptr<env::WritableFile> file = QUORATE_TRY(below_.NewFile(path));
    return std::unique_ptr<env::WritableFile>(
        std::make_unique<TimedFile>(std::move(file), path, *times_));
  }
  Status WriteAt(const std::string& path, std::uint64_t offset, std::string_view bytes) override {
    const DiskTimes::Operation timed(*times_, path, DiskWork::kWrite, bytes.size());
    return below_.WriteAt(path, offset, bytes);
  }
  Status Rename(const std::string& from, const std::string& to) override {
    const DiskTimes::Operation timed(*times_, to, DiskWork::kWrite);
    return below_.Rename(from, to);
  }
  Status Sync(const std::string& path) override {
    const Result<std::uint64_t> bytes = below_.FileSize(path);
    DiskTimes::Operation timed(*times_, path, DiskWork::kSync, bytes ? *bytes : 0);
    Status synced = below_.Sync(path);
    if (!synced) {
      timed.Failed();
    }
    return synced;
  }
  Status SyncFileSystem(const std::string& path) override {
    const DiskTimes::Operation timed(*times_, path, DiskWork::kSyncOfAll);
    return below_.SyncFileSystem(path);
  }

  // A folder may have any number of files.
  Status RemoveAll(const std::string& path) override { return below_.RemoveAll(path); }
  Result<std::string> ReadFile(const std::string& path) override { return below_.ReadFile(path); }
  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    return below_.ReadRange(path, offset, size_max);
  }
  bool Exists(const std::string& path) override { return below_.Exists(path); }
  Result<std::uint64_t> FileSize(const std::string& path) override { return below_.FileSize(path); }
  Result<std::vector<std::string>> List(const std::string& path) override {
    return below_.List(path);
  }
  Result<std::unique_ptr<env::FileLock>> Lock(const std::string& path) override {
    return below_.Lock(path);
  }

 private:
  env::FileSystem& below_;
  const std::shared_ptr<DiskTimes> times_;
};

class TimedStore final : public kv::Store {
 public:
  TimedStore(std::unique_ptr<kv::Store> below, std::shared_ptr<DiskTimes> times)
      : below_(std::move(below)), times_(std::move(times)), path_(times_->data() + "/db") {}

  Status Write(kv::WriteBatch batch, kv::WriteOptions options) override {
    const DiskTimes::Operation timed(
        *times_, path_, options.sync ? DiskWork::kStoreSync : DiskWork::kStoreWrite, batch.bytes());
    return below_->Write(std::move(batch), options);
  }

  Result<std::optional<std::string>> Get(kv::Family family, std::string_view key) const override {
    return below_->Get(family, key);
  }
  std::unique_ptr<kv::Iterator> NewIterator(kv::Family family, std::string_view lower,
                                            std::string_view upper) const override {
    return below_->NewIterator(family, lower, upper);
  }
  std::shared_ptr<const kv::Snapshot> TakeSnapshot() const override {
    return below_->TakeSnapshot();
  }
  Status EraseDeleted(kv::Family family, const std::function<Status()>& wait) override {
    return below_->EraseDeleted(family, wait);
  }

 private:
  const std::unique_ptr<kv::Store> below_;
  const std::shared_ptr<DiskTimes> times_;
  const std::string path_;
};

}  // namespace

std::unique_ptr<env::FileSystem> TimeFiles(env::FileSystem& below,
                                           std::shared_ptr<DiskTimes> times) {
  return std::make_unique<TimedFiles>(below, std::move(times));
}

std::unique_ptr<kv::Store> TimeStore(std::unique_ptr<kv::Store> below,
                                     std::shared_ptr<DiskTimes> times) {
  return std::make_unique<TimedStore>(std::move(below), std::move(times));
}

}  // namespace quorate::cluster
