// A target hears of the pushes to some repositories: a webhook, or a script for `post-receive`.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "access/access_table.h"

namespace quorate::hooks {

struct Target {
  access::Webhook webhook;  // Of a script: without a URL.
  std::shared_ptr<const access::Script> script = nullptr;
};

inline constexpr std::string_view kScriptTargets = "post-receive:";

// Returns the name and the target of a script for `post-receive`.
std::pair<std::string, Target> TargetOfScript(const std::string& scope,
                                              std::shared_ptr<const access::Script> script);
// By name. That of a script is kScriptTargets and its scope.
std::map<std::string, Target> TargetsOf(const access::AccessTable& table);

// Identifies a target in an archive. A later target of the same name has another id, and a rename of its repository keeps it.
inline constexpr std::string_view kTargetIdPrefix = "webhook/";
std::string IdOfTarget(std::string_view name, const access::Webhook& webhook);

// Whether the target hears of the repository. For those of GitLab the scope of a webhook must name their storage, like that of a grant.
bool Reaches(const access::AccessTable& table, const Target& target, std::string_view repository);

}  // namespace quorate::hooks
