// A receipt is the file `quorate-export` in an exported repository. A later run decides by it whether to skip the
// repository, replace it, or leave it alone. Its text has the form of an archive's files. Calls block.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"
#include "exporter/report.h"

namespace quorate::exporter {

// One state of a catalog. Of two with the same source, the higher position is newer.
struct CatalogVersion {
  std::string source{};
  std::array<std::uint64_t, 3> position{};
};

// One state of a repository. Those with the same lineage can be compared, and the higher position is newer.
struct Edition {
  std::string lineage{};
  std::array<std::uint64_t, 4> position{};
  bool is_known = true;  // Otherwise damage hides the position, which may be higher. Not stored.
  PartitionId partition{};
  CatalogVersion catalog{};  // Of the run that exported it.
  bool is_nameless = false;  // That catalog has no record of it.
};

struct Receipt {
  Edition edition{};
  std::string
      transaction{};     // The id of the newest one that moved a reference; empty: there is none.
  std::string digest{};  // DigestOfExport()
  Report report{};       // Its outcome and path are not stored.
};

Status WriteReceipt(const Receipt& receipt, const std::string& repository, env::FileSystem& files);
// Nothing: there is none, or it is damaged.
std::optional<Receipt> ReadReceipt(const std::string& repository, env::FileSystem& files);

// The file `quorate-export-history` in the whole export of a replica. It shows whether the export includes another replica,
// which positions cannot: two replicas that went separate ways have other entries at the same positions.
struct ExportedHistory {
  std::set<std::string> transactions{};  // The ids of all that moved a reference.
  std::set<Sha256Digest> lfs_files{};    // Also those that were removed since.
};
Status WriteHistory(const ExportedHistory& history, const std::string& repository,
                    env::FileSystem& files);
// Returns nullopt if the list is damaged or missing, as in the export of an archive or one without a receipt.
std::optional<ExportedHistory> ReadHistory(const std::string& repository, env::FileSystem& files);

// Covers the names and sizes of all files but the receipt, and the contents of those that are no objects or LFS files.
Result<std::string> DigestOfExport(const std::string& repository, env::FileSystem& files);

}  // namespace quorate::exporter
