// QuerySource is the interface through which a query reads the objects of a repository.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "git/object/object_id.h"
#include "objects/fetch_source.h"
#include "objects/internal/common/git_child.h"

namespace quorate::objects {

// GitProcess describes how to start a `git` process that reads the objects. The process sees no reference.
struct GitProcess {
  env::ChildOptions options;
  std::shared_ptr<const void> hold;  // The hold keeps the files until the process has ended.
};

// One thread at a time may use a source, and calls may block.
class QuerySource : public FetchSource {
 public:
  using VisitId = std::function<Status(const git::ObjectId&)>;

  // Visits each object whose id is at least `first` and shares its first `bytes` bytes, once and in no particular
  // order. An error of `visit` is passed on.
  virtual Status ForEachId(const git::ObjectId& first, std::size_t bytes, const VisitId& visit) = 0;
  // Returns whether the object belongs to a push that is not committed, and the store lacks it.
  virtual Result<bool> IsQuarantined(const git::ObjectId& /*id*/) { return false; }
  // Returns the commit-graph, or null. The graph may list removed commits, so start a walk only at a commit that
  // exists.
  virtual const git::CommitGraph* commit_graph() = 0;

  // Only DraftObjects keeps new objects. NOLINTNEXTLINE(performance-unnecessary-value-param)
  virtual Result<git::ObjectId> Write(git::ObjectType /*type*/, std::string /*content*/) {
    return Error(Code::kInternal, "a query cannot write objects");
  }

  // Returns the options for a `git` process with these arguments. The process may still find removed objects, so pass
  // it only ids that Find() has found.
  Result<GitProcess> PrepareGit(std::vector<std::string> arguments) {
    const internal::GitPlace place = QUORATE_TRY(FindPlace());
    return GitProcess{.options = internal::GitChild(place, std::move(arguments)),
                      .hold = place.hold};
  }
  virtual Result<internal::GitPlace> FindPlace() = 0;
};

}  // namespace quorate::objects
