#include "server/config/gitlab_options.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/host_port.h"
#include "base/secret_text.h"
#include "gitlab/names.h"
#include "gitlab/rails_route.h"
#include "gitlab/signing/signing_key.h"
#include "server/config/secret_file.h"

namespace quorate::server {
namespace {

// The listener replaces a socket that a killed process has left. That of a running Gitaly must stay.
Status CheckSocketIsFree(const std::string& path) {
  const auto refuse = [&path](std::string_view why) {
    return Error(Code::kInvalidArgument, fmt::format("gitlab.socket {}: {}", path, why));
  };
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if (path.size() >= sizeof(address.sun_path)) {
    return refuse(fmt::format("the path must have fewer than {} bytes", sizeof(address.sun_path)));
  }
  const std::size_t slash = path.rfind('/');
  if (::access(slash == std::string::npos ? "." : path.substr(0, slash + 1).c_str(), W_OK | X_OK) !=
      0) {
    return refuse("its folder is missing, or this account cannot write to it");
  }
  if (struct stat old{}; ::lstat(path.c_str(), &old) == 0 && !S_ISSOCK(old.st_mode)) {
    return refuse("it exists, and is not a socket");
  }
  path.copy(static_cast<char*>(address.sun_path), path.size());
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  const bool is_free =
      ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 &&
      (errno == ENOENT || errno == ECONNREFUSED);
  ::close(probe);
  return is_free ? Ok() : refuse("it is in use, perhaps by Gitaly");
}

Result<std::shared_ptr<const gitlab::SigningKey>> ReadSigningKey(env::FileSystem& files,
                                                                 const std::string& path,
                                                                 env::ChildLauncher& children,
                                                                 const std::string& path_variable) {
  Result<std::string> text = files.ReadFile(path);
  if (!text) {
    return std::move(text).error().Wrap("gitlab.signing_key_file");
  }
  auto key = gitlab::LoadSigningKey(KeyFileText(*text), children, path_variable);
  if (!key) {
    return Error(Code::kInvalidArgument,
                 fmt::format("gitlab.signing_key_file {}: {}", path, key.error().message()));
  }
  return key;
}

// Both become part of a commit's header.
Status CheckCommitter(std::string_view key, std::string_view value) {
  return value.find_first_of(std::string_view("<>\n\0", 4)) == std::string_view::npos
             ? Ok()
             : Error(Code::kInvalidArgument,
                     fmt::format("{} must be one line without < and >", key));
}

}  // namespace

Status CheckGitLabConfig(const Config& config) {
  const auto refuse = [](std::string_view why) {
    return Error(Code::kInvalidArgument, std::string(why));
  };
  if (!ServesGitLab(config)) {
    return config.gitlab_token_file.empty() && config.gitlab_url.empty()
               ? Ok()
               : refuse("the section [gitlab] needs gitlab.listen or gitlab.socket");
  }
  if (config.gitlab_token_file.empty() || config.gitlab_storages.empty()) {
    return refuse(config.gitlab_token_file.empty() ? "the section [gitlab] needs gitlab.token_file"
                                                   : "gitlab.storages must name a storage");
  }
  for (const std::string& storage : config.gitlab_storages) {
    QUORATE_TRY(gitlab::CheckStorageName(storage));
  }
  QUORATE_TRY(CheckCommitter("gitlab.committer_name", config.gitlab_committer_name));
  QUORATE_TRY(CheckCommitter("gitlab.committer_email", config.gitlab_committer_email));
  if (!config.gitlab_url.empty()) {
    QUORATE_TRY(gitlab::RouteTo({.url = config.gitlab_url}));
  }
  if (config.gitlab_listen.empty()) {
    return Ok();
  }
  Result<HostPort> address = ParseHostPort(config.gitlab_listen);
  if (!address || config.gitlab_listen.contains("://")) {
    return refuse(fmt::format("gitlab.listen is '{}'; it must be HOST:PORT, such as 127.0.0.1:8075",
                              config.gitlab_listen));
  }
  if (!address->IsLoopback() && !config.insecure && config.tls_certificate.empty()) {
    return refuse(
        fmt::format("refusing to listen on {} (gitlab.listen) without TLS: give --tls-cert and "
                    "--tls-key, or --insecure",
                    config.gitlab_listen));
  }
  return Ok();
}

Result<gitlab::GitLabOptions> GitLabOptionsOf(const Config& config, env::FileSystem& files,
                                              env::ChildLauncher& children,
                                              const std::string& path_variable) {
  gitlab::GitLabOptions options{
      .socket = config.gitlab_socket,
      .certificate = config.tls_certificate,
      .key = config.tls_key,
      .storages = config.gitlab_storages,
      .rails = {.url = config.gitlab_url},
      .committer_name = config.gitlab_committer_name,
      .committer_email = config.gitlab_committer_email,
      .custom_hooks = config.gitlab_custom_hooks,
      .data_directory = config.data,
      .connections_max = static_cast<std::size_t>(config.connections),
      .limits = {.timeout = std::chrono::milliseconds(config.slow_client_ms),
                 .stall_max = std::chrono::milliseconds(config.body_ms)}};
  options.tokens = QUORATE_TRY(
      ReadSecrets(files, "gitlab.token_file", config.gitlab_token_file, 2, Blanks::kAscii));
  if (!config.gitlab_secret_file.empty()) {
    options.rails.secret = QUORATE_TRY(ReadSecrets(files, "gitlab.secret_file",
                                                   config.gitlab_secret_file, 1, Blanks::kAscii))
                               .front();
  }
  if (!config.gitlab_signing_key_file.empty()) {
    options.signing_key =
        QUORATE_TRY(ReadSigningKey(files, config.gitlab_signing_key_file, children, path_variable));
  }
  QUORATE_TRY(options.socket.empty() ? Ok() : CheckSocketIsFree(options.socket));
  if (!config.gitlab_listen.empty()) {
    const HostPort address = QUORATE_TRY(ParseHostPort(config.gitlab_listen));
    const Result<HostPort> peer =
        ParseHostPort(config.advertise.empty() ? config.peer : config.advertise);
    options.host = address.host == "localhost" ? "127.0.0.1" : address.host;
    options.port = address.port;
    options.advertised_host = address.IsWildcard() && peer ? peer->host : options.host;
  }
  if (!config.gitlab_advertise.empty()) {
    const HostPort advertised = QUORATE_TRY(ParseHostPort(config.gitlab_advertise));
    options.advertised_host = advertised.host;
    options.advertised_port = advertised.port;
  }
  return options;
}

}  // namespace quorate::server
