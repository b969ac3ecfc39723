// ImportSource: another repository, from which a request copies objects.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "query/common/repo.h"

namespace quorate::service {

// Belongs to the worker that opened it. Calls pause that worker.
class ImportSource {
 public:
  virtual ~ImportSource() = default;

  virtual Result<git::ObjectFormat> Format() = 0;
  // The commit that a revision names there. Nothing: there is none.
  virtual Result<std::optional<git::ObjectId>> FindCommit(std::string_view revision) = 0;
  virtual Result<bool> HasBranches() = 0;
  // As in query::Host. The peeled values may be missing.
  virtual Status ForEachRef(const std::string& prefix, const query::Visit<query::Ref>& visit) = 0;
  virtual Result<std::string> HeadTarget() = 0;
  // Writes a pack with at least the objects that `wants` reach and `target` lacks. Its deltas may build on `target`.
  virtual Status SendPack(const std::vector<git::ObjectId>& wants, query::Repo& target,
                          const query::Sink& pack) = 0;
};

}  // namespace quorate::service
