// ImportSource: all that an import knows of the repository that it copies. A folder is read in place and never
// written to. A URL or a bundle is first cloned into a scratch folder, which lives as long as this object.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/import/address.h"
#include "cli/import/git_folder.h"
#include "cli/import/hidden_refs.h"
#include "cli/import/history_scan.h"
#include "cli/import/listing.h"
#include "cli/import/report.h"
#include "cli/import/scratch_folder.h"

namespace quorate::cli {

struct ImportSource {
  SourceAddress address;
  std::unique_ptr<ScratchFolder> clone{};
  GitFolder folder{};
  GitConfig config{};
  std::string format{};       // sha1 or sha256.
  std::string description{};  // Only of a folder. UTF-8, in one line.
  RefListing listing{};
  HideRules hide_rules{};             // Only of a folder. A server does not list what it hides.
  std::vector<std::string> purged{};  // The purge list of an export.
  std::vector<LfsFile> lfs_files{};
  std::vector<SourceAddress> lfs_servers{};  // Those that the configuration and .lfsconfig name.
  std::vector<Omission> left_out{};          // Besides RefListing::skipped.

  // Fails for a shallow or partial clone, and if all references are broken. A .lfsconfig that leads to `new_server` is
  // not named among what is left out.
  static Result<ImportSource> Open(SourceAddress address, std::string_view new_server,
                                   const ShowProgress& progress);

  // The references that the source has now.
  Result<RefListing> ListAgain() const;
};

}  // namespace quorate::cli
