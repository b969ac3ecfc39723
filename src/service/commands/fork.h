// Makes a repository with the objects, branches and tags of another one. The scripts for the new name
// validate these references like a first push. If they refuse one, no fork is made. GitLab's forks are not validated.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "base/result.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// The fork has only its default branch, at this commit.
struct ForkStart {
  git::ObjectId commit;
  std::string pack{};  // It has the commit if the origin lacks it.
};

struct ForkChoices {
  std::optional<ForkStart> start{};
  std::string branch{};      // A full name: the fork gets only this reference, and HEAD names it.
  bool reuses_name = false;  // The name may be a former or a reserved one (name_reuse.h).
  // As in cluster::ForkOptions.
  bool removes_inherited_objects = false;
  std::stop_token cancelled{};
};

// The caller must be allowed to read `origin` and to create `name`. Succeeds if an earlier attempt
// has made the fork (repeated_creation.h). Fails like RepositoryManager::Fork(). Blocks.
Status Fork(const Services& services, const RequestContext& context,
            const cluster::Repository& origin, const std::string& name,
            const ForkChoices& choices = {});

}  // namespace quorate::service
