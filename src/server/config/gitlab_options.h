// Reads the section [gitlab].
#pragma once

#include <string>

#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "gitlab/options.h"
#include "server/config/config.h"

namespace quorate::server {

// Whether the node serves GitLab.
inline bool ServesGitLab(const Config& config) {
  return !config.gitlab_listen.empty() || !config.gitlab_socket.empty();
}

// Reads no file. kInvalidArgument names the key.
Status CheckGitLabConfig(const Config& config);

// Reads the token, the secret and the signing key. An error names the key and its file. `children` outlives the result.
Result<gitlab::GitLabOptions> GitLabOptionsOf(const Config& config, env::FileSystem& files,
                                              env::ChildLauncher& children,
                                              const std::string& path_variable);

}  // namespace quorate::server
