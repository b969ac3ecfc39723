// LfsDownload: gets files from the LFS servers of a source. The files stay in a scratch folder until it is destroyed. Calls block.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/import/history_scan.h"
#include "cli/import/lfs_client.h"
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
  Result<std::string> CommitPointers(const std::vector<LfsFile>& files) const;
  // Returns what git-lfs has complained of.
  Result<std::string> FetchFrom(const LfsServer& server, const std::vector<LfsFile>& files) const;

  const ImportSource& source_;
  std::optional<LfsClient> client_;  // From Fetch() on.
};

}  // namespace quorate::cli
