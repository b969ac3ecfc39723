#include "cluster/disk/disk_probes.h"

#include <memory>
#include <optional>

namespace quorate::cluster {

// A resting node polls too rarely for one probe at a time.
void DiskProbes::Poll(bool at_rest) {
  while (StartProbe(at_rest) && at_rest) {
  }
}

bool DiskProbes::StartProbe(bool at_rest) {
  const std::optional<std::string> folder =
      running_ < kRunningMax ? times_.TakeFolderToProbe(at_rest) : std::nullopt;
  if (!folder) {
    return false;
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
  return true;
}

// A sync without new data need not reach the disk. Overwriting is cheaper than replacing, because it allocates no block.
Status DiskProbes::Write(const std::string& path) {
  if (!files_.WriteAt(path, 0, "\n")) {
    const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(files_.NewFile(path));
    QUORATE_TRY(file->Append("\n"));
    QUORATE_TRY(file->Close());
  }
  return files_.Sync(path);
}

void DiskProbes::Stop() {
  tasks_.Wait();
  for (const std::string& path : paths_) {
    static_cast<void>(files_.RemoveAll(path));  // A file that stays does no harm.
  }
}

}  // namespace quorate::cluster
