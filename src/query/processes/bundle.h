// Writes bundles (gitformat-bundle). The header is written in process, and `git pack-objects` gets only ids.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"
#include "query/history/revision_set.h"

namespace quorate::query {

// All references and HEAD. Memory does not grow with their number. Returns false, and writes nothing, if there is none.
Result<bool> WriteWholeBundle(Repo& repo, const Sink& sink);

// A bundle of chosen revisions, as `git bundle create --ignore-missing --stdin` writes it.
class PartialBundle {
 public:
  // `repo` outlives it.
  explicit PartialBundle(Repo& repo) : repo_(repo) {}

  // Takes a revision, ^REVISION or a range, and ignores one that names nothing. REQUIRES: it is not an option.
  // kResourceExhausted: there are too many.
  Status Add(std::string_view revision);
  // Takes all references and HEAD, like --all. Fails like Add().
  Status AddAll();
  // Returns false if the exclusions leave no reference. As in Git, the bundle is then only a header.
  Result<bool> Write(const Sink& sink);

 private:
  void AddName(const Ref& ref);
  Status CheckSize();
  Status FeedTips(const Sink& input) const;
  Result<std::vector<ObjectId>> ApplyExclusions();

  Repo& repo_;
  std::vector<ObjectId> included_;
  std::vector<ObjectId> excluded_;
  std::map<std::string, ObjectId> refs_;
  std::size_t bytes_ = 0;  // Of these three, roughly.
};

}  // namespace quorate::query
