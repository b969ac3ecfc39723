// Finds the references that keep given commits alive as their value or as its parent.
#pragma once

#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {

// Visits each reference below one of the prefixes, with its value and the parents of that commit.
Status ForEachRefWithParents(
    Repo& repo, std::span<const std::string_view> prefixes,
    const std::function<Status(const Ref& ref, const std::vector<ObjectId>& ids)>& visit);

}  // namespace quorate::query
