// Reads the section [gitlab].
#pragma once

#include "base/result.h"
#include "env/file_system.h"
#include "gitlab/options.h"
#include "server/config.h"

namespace quorate::server {

// Whether the node serves GitLab.
inline bool ServesGitLab(const Config& config) {
  return !config.gitlab_listen.empty() || !config.gitlab_socket.empty();
}

// Reads no file. kInvalidArgument names the key.
Status CheckGitLabConfig(const Config& config);

// Reads the token and the secret. An error names the key and its file.
Result<gitlab::GitLabOptions> GitLabOptionsOf(const Config& config, env::FileSystem& files);

}  // namespace quorate::server
