// The name under which RepositoryManager::ChangeFormat() prepares the successor of a repository (docs/decisions/0088).
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "cluster/meta/catalog_record.h"

namespace quorate::cluster {

// A successor that returns to SHA-1 has the same mark.
inline constexpr std::string_view kInterimMark = ".sha256-";
inline constexpr std::size_t kInterimDigits = 8;

// `unique` has at least kInterimDigits characters.
inline std::string InterimName(std::string name, std::string_view unique) {
  return name.append(kInterimMark).append(unique.substr(unique.size() - kInterimDigits));
}

// Returns the name that a hidden successor will take over, and "" for any other repository. Quotas have counted that
// name and its files already. A user cannot pass for a successor, because only the server and GitLab hide repositories.
inline std::string NameToTakeOver(const std::string& name, const CatalogRecord& record) {
  const std::size_t mark = name.rfind(kInterimMark);
  const bool is_successor = record.origin == kMetaPartition && mark != std::string::npos &&
                            name.size() == mark + kInterimMark.size() + kInterimDigits;
  return is_successor ? name.substr(0, mark) : "";
}

}  // namespace quorate::cluster
