// QuerySource: the objects of a repository, as a query reads them.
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

// How to start a `git` process that reads the objects. It sees no reference.
struct GitProcess {
  env::ChildOptions options;
  std::shared_ptr<const void> hold;  // Keeps the files until the process has ended.
};

// Used by one thread at a time; calls may block.
class QuerySource : public FetchSource {
 public:
  using VisitId = std::function<Status(const git::ObjectId&)>;

  // Visits each object whose name is `first` or later and begins with the same `bytes` bytes, once and in no
  // particular order. Fails like `visit`.
  virtual Status ForEachId(const git::ObjectId& first, std::size_t bytes, const VisitId& visit) = 0;
  // Whether the object belongs to a push that is not committed, and the store lacks it.
  virtual Result<bool> IsQuarantined(const git::ObjectId& /*id*/) { return false; }
  // The commit-graph, or null. It may have removed commits, so start only at a commit that exists.
  virtual const git::CommitGraph* commit_graph() = 0;

  // Only DraftObjects keeps new objects. NOLINTNEXTLINE(performance-unnecessary-value-param)
  virtual Result<git::ObjectId> Write(git::ObjectType /*type*/, std::string /*content*/) {
    return Error(Code::kInternal, "a query cannot write objects");
  }

  // The process may still find removed objects, so pass it only ids that Find() has found.
  Result<GitProcess> PrepareGit(std::vector<std::string> arguments) {
    const internal::GitPlace place = QUORATE_TRY(FindPlace());
    return GitProcess{.options = internal::GitChild(place, std::move(arguments)),
                      .hold = place.hold};
  }
  virtual Result<internal::GitPlace> FindPlace() = 0;
};

}  // namespace quorate::objects
