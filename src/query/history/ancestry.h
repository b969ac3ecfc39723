// The functions of git/history/ancestry.h for a Repo.
#pragma once

#include <vector>

#include "git/history/ancestry.h"
#include "query/common/repo.h"

namespace quorate::query {

inline git::ReadLinks CommitsOf(Repo& repo) {
  return [&repo](const ObjectId& id) { return repo.ReadLinks(id); };
}

inline Result<std::vector<ObjectId>> FindMergeBases(Repo& repo, const ObjectId& one,
                                                    const std::vector<ObjectId>& others) {
  return git::FindMergeBases(CommitsOf(repo), one, others);
}

inline Result<bool> IsAncestor(Repo& repo, const ObjectId& ancestor, const ObjectId& descendant) {
  return git::IsAncestor(CommitsOf(repo), ancestor, descendant);
}

struct Reachability : git::Reachability {
  Reachability(Repo& repo, const ObjectId& commit) : git::Reachability(CommitsOf(repo), commit) {}
};

}  // namespace quorate::query
