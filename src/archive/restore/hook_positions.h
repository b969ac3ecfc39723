// ArchivedHooks finds the positions of a manifest's webhooks and scripts in its repositories, so
// that a restore loses no event.
//
// A manifest lists the hooks for which a change was waiting. The other hooks had received all
// changes up to the repository's position. Later changes in the segments count as waiting, so a
// receiver may get an event again.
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

  // Maps the id of each hook that covers `archived` to the entry after which its delivery resumes
  // (RestoreOptions::hooks). The map is empty if the position of `archived` is unknown.
  std::map<std::string, Lsn> PositionsIn(const ArchivedRepository& archived) const;
  bool empty() const { return hooks_.empty(); }

 private:
  struct Hook {
    std::string id;
    std::string scope;
  };

  std::vector<Hook> hooks_;
  // If true, a repository without a position is known to be new.
  bool lists_all_archived_ = false;
};

}  // namespace quorate::archive
