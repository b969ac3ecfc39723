// LfsSender: uploads the LFS files of a source that the server lacks. It looks for a file in the stores on this
// machine, and then on the source's LFS servers. A file that is nowhere is named in the report, and is not an error.
//
// Its arguments outlive it. Calls block.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/import/destination.h"
#include "cli/import/history_scan.h"
#include "cli/import/report.h"
#include "cli/import/source.h"

namespace quorate::cli {

class LfsSender {
 public:
  // `common_store` is the value of --lfs-folder. With `allows_missing`, no file that stays behind fails the import.
  LfsSender(const ImportSource& source, const std::string& common_store, bool allows_missing,
            Destination& destination, ImportReport& report, const ShowProgress& progress);

  // Returns those of `files` that the server has now.
  Result<std::vector<LfsFile>> Send(const std::vector<LfsFile>& files);
  // Only counts what Send() would upload. It asks no LFS server of the source.
  Status Count(const std::vector<LfsFile>& files, bool repository_exists);

 private:
  Result<std::vector<LfsFile>> FindNeeded(std::span<const LfsFile> files);
  std::optional<std::filesystem::path> FindStored(const LfsFile& file, bool hashes) const;
  Status SendFromServers(const std::vector<LfsFile>& files);
  Status Upload(const LfsFile& file, const std::filesystem::path& path);
  void NoteMissing(const LfsFile& file, std::string reason);

  const ImportSource& source_;
  const bool allows_missing_;
  Destination& destination_;
  ImportReport& report_;
  const ShowProgress& progress_;
  std::vector<std::filesystem::path> stores_;
  std::set<std::string> uploaded_;                           // Ids. The report counts each once.
  std::set<std::pair<std::string, std::uint64_t>> missing_;  // Ids and sizes, of one Send().
};

}  // namespace quorate::cli
