#include "cluster/disk/disk_probes.h"

#include <memory>
#include <optional>

namespace quorate::cluster {

void DiskProbes::Poll() {
  const std::optional<std::string> folder =
      running_ < kRunningMax ? times_.TakeFolderToProbe() : std::nullopt;
  if (!folder) {
    return;
  }
  const std::string path = *folder + "/" + std::string(kDiskProbeName);
  paths_.insert(path);
  ++running_;
  tasks_.Post(pool_, [this, path] {
    DiskTimes::Operation timed(times_, path, DiskWork::kProbe);
    if (!Write(path)) {
      timed.Failed();
    }
    --running_;
  });
}

// A sync without new data need not reach the disk.
Status DiskProbes::Write(const std::string& path) {
  const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(files_.NewFile(path));
  QUORATE_TRY(file->Append("\n"));
  QUORATE_TRY(file->Close());
  return files_.Sync(path);
}

void DiskProbes::Stop() {
  tasks_.Wait();
  for (const std::string& path : paths_) {
    static_cast<void>(files_.RemoveAll(path));  // A file that stays does no harm.
  }
}

}  // namespace quorate::cluster
