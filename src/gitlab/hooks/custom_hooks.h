// The custom hooks of a repository, as Gitaly exchanges them: a tar with the folder `custom_hooks`.
//
// They are stored in the variable `gitlab.customhooks` of the repository's configuration. So they are replicated, archived,
// restored and deleted with the repository, and a fork has none.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "gitlab/options.h"
#include "hooks/hook_files.h"
#include "service/request_context.h"
#include "service/services.h"
#include "txn/snapshot.h"

namespace quorate::gitlab {

inline constexpr std::string_view kCustomHooksVariable = "gitlab.customhooks";
// A larger tar is refused. A caller that receives one may stop after this many bytes and one more.
inline constexpr std::size_t kCustomHooksBytesMax = 8 << 20;

// Returns a tar, or nothing if the repository has no hooks. Blocks.
Result<std::string> ReadCustomHooks(const txn::Snapshot& snapshot, RepositoryId repository);
// The same as files.
Result<hooks::HookFiles> ReadHookFiles(const txn::Snapshot& snapshot, RepositoryId repository);

// Whether WriteCustomHooks() takes this tar. The message says what is wrong with it, or that `gitlab.custom_hooks` is off.
Status CheckCustomHooks(const GitLabOptions& options, std::string_view tar);

// Replaces all hooks in one transaction. A tar without files, or no bytes at all, removes them, which needs no setting.
// Blocks while it waits for other nodes: call it in Worker::Command().
Status WriteCustomHooks(const service::Services& services, const GitLabOptions& options,
                        const service::RequestContext& context, cluster::Repository& repository,
                        std::string_view tar);

}  // namespace quorate::gitlab
