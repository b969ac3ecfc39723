#include "service/repository_settings.h"

#include <memory>
#include <vector>

namespace quorate::service {

Result<git::SharedSettings> ReadSettings(const txn::Snapshot& snapshot, RepositoryId repository,
                                         const ConfigOverlay* overlay) {
  static const auto defaults = std::make_shared<const git::RepositorySettings>();
  std::vector<git::ConfigEntry> entries;
  QUORATE_TRY(snapshot.ForEachConfig(repository, "", [&entries](const git::ConfigEntry& entry) {
    entries.push_back(entry);
    return true;
  }));
  if (overlay != nullptr) {
    overlay->AddTo(entries);
  }
  if (entries.empty()) {
    return git::SharedSettings(defaults);
  }
  return git::SharedSettings(
      std::make_shared<const git::RepositorySettings>(git::ParseRepositorySettings(entries)));
}

Status CheckNotImporting(const git::RepositorySettings& settings) {
  if (!settings.import_unfinished) {
    return Ok();
  }
  return Error(Code::kConflict,
               "the import of this repository is not finished; if it was interrupted, run "
               "`quorate repo import` again");
}

}  // namespace quorate::service
