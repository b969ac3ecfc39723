// Makes a repository with the objects, branches and tags of another one. The scripts for the new name
// validate these references like a first push. If they refuse one, no fork is made. GitLab's forks are not validated.
#pragma once

#include <stop_token>
#include <string>

#include "base/result.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

struct ForkChoices {
  std::string branch{};      // A full name: the fork gets only this reference, and HEAD names it.
  bool reuses_name = false;  // The name may be a former or a reserved one (name_reuse.h).
  // As in cluster::ForkOptions.
  bool removes_inherited_objects = false;
  std::stop_token cancelled{};
};

// The caller must be allowed to read `origin` and to create `name`. Fails like RepositoryManager::Fork(). Blocks.
Status Fork(const Services& services, const RequestContext& context,
            const cluster::Repository& origin, const std::string& name,
            const ForkChoices& choices = {});

}  // namespace quorate::service
