// The tail of a replica that does not run: the entries of its log that it has not applied. The replica cannot know which
// of them were acknowledged.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "log/log_store.h"
#include "objects/pack_installer.h"
#include "txn/snapshot.h"

namespace quorate::txn {

struct StoredTail {
  Position last{};  // The applied position if the tail is empty.
  Status
      end{};  // Why the entries after `last` are left out: one is damaged, or does not fit the state.
  std::optional<RepositoryInfo> created{};
  bool deletes = false;           // The repository.
  std::vector<RefEvent> moves{};  // In the order of the log. Also those of HEAD.
  // The last values.
  std::map<std::string, std::optional<std::string>> keys{};
  std::map<std::string, std::vector<std::string>> config{};
};

// For a partition with at most one repository. `packs` may be null, and otherwise gets the packs, LFS files and removals
// of the tail. Blocks.
StoredTail ReadStoredTail(const Snapshot& state, const log::LogStore& logs,
                          objects::PackInstaller* packs = nullptr);

}  // namespace quorate::txn
