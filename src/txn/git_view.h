// Shows the references of a snapshot as Git does, and writes them as a repository that git can read.
//
// Blocks: reads the snapshot.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/protocol/protocol.h"
#include "git/rules/hidden_refs.h"
#include "txn/snapshot.h"

namespace quorate::txn {

// `name` and `value` outlive the result. Follows symbolic references up to the same depth as Git.
Result<git::AdvertisedRef> ShowRef(const Snapshot& snapshot, const RepositoryInfo& repository,
                                   std::string_view name, const RefValue& value);

// Calls `add` for every reference of the range that is not hidden. Seeks past hidden folders without reading them.
Status ShowRefs(const Snapshot& snapshot, const RepositoryInfo& repository, RefRange range,
                const git::HiddenRefs& hidden,
                const std::function<Status(const git::AdvertisedRef&)>& add);

// How a view differs from the repository as it is now.
struct ViewChoice {
  git::HiddenRefs left_out{};
  bool only_annotated_tags = false;  // HEAD is unborn then.
  bool follows_symrefs =
      false;  // Symbolic references are written with their values, because their targets may be left out.
  bool for_scripts = false;                     // git::ViewOptions
  std::vector<git::ConfigEntry> more_config{};  // Follows that of the repository.
  // HEAD and the references are those right after this entry. Reads all later events.
  std::optional<Lsn> as_of{};
  // With `as_of`. A former reference is left out if a purge or pruning has removed its object.
  std::function<Result<bool>(const git::ObjectId&)> exists{};
  bool as_stored = false;  // Only for checks: also has the references of held objects.
};

// Makes a view (git/view.h) at `path`, by default with all references, also hidden ones. `objects` are the
// directories with its objects.
Status WriteGitView(env::FileSystem& files, const Snapshot& snapshot,
                    const RepositoryInfo& repository, const std::string& path,
                    std::vector<std::string> objects, const ViewChoice& choice = {});

}  // namespace quorate::txn
