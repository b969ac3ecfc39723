// LfsDownload: gets files from the LFS servers of a source with the caller's git-lfs, which knows the credentials
// and the protocols. The files stay in a scratch folder until it is destroyed. Calls block.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/import/address.h"
#include "cli/import/git_folder.h"
#include "cli/import/history_scan.h"
#include "cli/import/scratch_folder.h"
#include "cli/import/source.h"

namespace quorate::cli {

class LfsDownload {
 public:
  // `source` outlives it.
  explicit LfsDownload(const ImportSource& source) : source_(source) {}

  static bool HasServer(const ImportSource& source) {
    return !source.address.is_path || !source.lfs_servers.empty();
  }

  struct Outcome {
    std::map<std::string, std::string> reasons{};  // For each id that it did not get.
    bool source_fails =
        false;  // The source is an HTTP server whose LFS API refuses whole requests.
  };
  // Call it once.
  Result<Outcome> Fetch(std::vector<LfsFile> files);

  std::filesystem::path PathOf(const LfsFile& file) const;

 private:
  Status MakeRepository();
  Result<std::string> CommitPointers(const std::vector<LfsFile>& files) const;
  // Returns what git-lfs has complained of.
  Result<std::string> FetchFrom(const SourceAddress& server, bool is_git_url,
                                const std::vector<LfsFile>& files) const;

  const ImportSource& source_;
  std::unique_ptr<ScratchFolder> scratch_;
  GitFolder repository_;
};

}  // namespace quorate::cli
