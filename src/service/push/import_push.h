// What sets a push of `quorate repo import` apart from other pushes.
#pragma once

#include <string_view>

#include "access/access_table.h"
#include "base/result.h"
#include "git/config/repository_settings.h"
#include "git/object/fsck_levels.h"
#include "git/protocol/push_request.h"
#include "service/request_context.h"

namespace quorate::service {

// Reads the push options of git/config/import_marks.h, and grants what the caller may have. An administrator's
// import gets the option that shows in the history that nothing checked it. Reads memory only.
//   kInvalidArgument   a malformed option
//   kPermissionDenied  only an administrator of the repository may admit flaws
Status AdmitImport(const access::AccessTable& table, const RequestContext& context,
                   std::string_view repository, git::PushRequest& request);

// The repository's rules for objects, with the flaws that this push may have.
git::FsckRules FsckRulesFor(const git::RepositorySettings& settings,
                            const git::PushRequest& request);

// The settings that validate the commands of this push.
git::SharedSettings SettingsFor(git::SharedSettings settings, const git::PushRequest& request);

// Whether the client should repeat an import's push that failed for this reason.
bool IsTransientImportError(const Error& failure);

}  // namespace quorate::service
