// Where the webhooks and scripts of a manifest stand in its repositories, so that a restore loses no event.
//
// A manifest lists the hooks for which a change waited. The others had got all changes up to the repository's position.
// The segments may have later changes, and those count as waiting, so a receiver may get an event again.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "archive/contents/contents.h"
#include "base/ids.h"

namespace quorate::archive {

class ArchivedHooks {
 public:
  explicit ArchivedHooks(const Contents& contents);

  // For RestoreOptions::hooks.
  std::map<std::string, Lsn> PositionsIn(const ArchivedRepository& archived) const;
  bool empty() const { return hooks_.empty(); }

 private:
  struct Hook {
    std::string id;
    std::string scope;
  };

  std::vector<Hook> hooks_;
  bool lists_all_archived_ = false;  // A repository without a position is a new one.
};

}  // namespace quorate::archive
