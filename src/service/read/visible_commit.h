// Resolves a revision that a user has given, without showing what only hidden references reach.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "query/common/repo.h"

namespace quorate::service {

// Which commits a caller may name without a visible reference that reaches them.
enum class MayName : std::uint8_t { kNone, kFullIds, kAll };

// Nothing: the revision names no commit, or none that the caller may name.
Result<std::optional<git::ObjectId>> FindVisibleCommit(query::Repo& repo, std::string_view revision,
                                                       MayName may_name);

// `restricts_ids` is RepositorySettings::checks_wants.
inline MayName MayNameOf(bool sees_hidden_refs, bool restricts_ids) {
  return sees_hidden_refs ? MayName::kAll : restricts_ids ? MayName::kNone : MayName::kFullIds;
}

}  // namespace quorate::service
