// Reads what processes have made of a repository in a scratch repository.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "query/common/repo.h"
#include "service/commands/move_refs.h"
#include "service/remote/scratch_repository.h"

namespace quorate::service {

// Visits the references below refs/ in the order of their names, from `first` on.
using RefWalk =
    std::function<Status(std::string_view first, const query::Visit<query::Ref>& visit)>;
// `repo` outlives the result.
RefWalk WalkRefsOf(query::Repo& repo);
// The result has them in memory, and so needs no snapshot.
Result<RefWalk> CopyRefsOf(query::Repo& repo);

// `before` is the state that the repository began with, and null if it began empty. All references outlive it.
class ScratchResults {
 public:
  // Compares the references. Ignores those below refs/quorate/. kResourceExhausted: over a million differ.
  static Result<ScratchResults> Find(ScratchRepository& scratch, std::string_view name,
                                     git::ObjectFormat format, RefWalk before);

  // Each expects the value of `before`. The deletions come first.
  const std::vector<RefMove>& moves() const { return moves_; }
  bool has_new_values() const { return !moves_.empty() && !moves_.back().value.IsZero(); }
  void DropMoves(const std::function<bool(const RefMove&)>& is_unwanted) {
    std::erase_if(moves_, is_unwanted);
  }
  // Writes the new values, one a line, and with `excludes_old` the references of `before` as ^ID.
  Status FeedTips(bool excludes_old, const query::Sink& input) const;
  // Writes a pack with the objects that the moves add, or nothing if they only delete.
  Status SendPack(const query::Sink& pack) const;

 private:
  ScratchResults(ScratchRepository& scratch, std::string_view name, git::ObjectFormat format,
                 RefWalk before)
      : scratch_(scratch),
        name_(name),
        zero_(git::ObjectId::Zero(format)),
        before_(std::move(before)) {}

  Status OnRef(std::string_view line);
  Result<git::ObjectId> DeleteUpTo(std::optional<std::string_view> name);
  Status AddMove(std::string_view name, const git::ObjectId& old_value, const git::ObjectId& value);

  ScratchRepository& scratch_;
  std::string name_;
  git::ObjectId zero_;
  RefWalk before_;
  std::string compared_;  // The last name.
  std::vector<RefMove> moves_;
};

}  // namespace quorate::service
