// Gives a repository another name, in one transaction of the meta partition. No data moves. The former name continues
// leading to the repository (docs/using/renaming.md).
#pragma once

#include <string>
#include <vector>

#include "access/renaming.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

struct RenameReport {
  std::vector<access::AccessShift> shifts{};
  // The webhooks and scripts of prefixes that reach only one of the two names: "webhook ci", "hook update of team/".
  std::vector<std::string> hooks_ended{};
  std::vector<std::string> hooks_begun{};
  // The prefixes whose rules do.
  std::vector<std::string> rules_ended{};
  std::vector<std::string> rules_begun{};
  std::vector<NodeId> not_told{};  // They learn of it when they are back.
};

// `renaming.from` has led to `repository`. Needs admin on it, and the right to create the new name. Fails like
// cluster::StageNewName() and access::StageRenaming(). Blocks.
Result<RenameReport> RenameRepository(const Services& services, const RequestContext& context,
                                      cluster::Repository& repository,
                                      const access::Renaming& renaming);

// kNotFound for a former name, with the present one. A command that frees a name must not act on a repository that has
// moved on. REQUIRES: the caller may read the repository.
Status CheckIsNotFormer(const access::AccessTable& table, const std::string& name);

}  // namespace quorate::service
