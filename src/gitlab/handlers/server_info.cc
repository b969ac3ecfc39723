// The RPCs about the server.
#include <sys/statvfs.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "git/command.h"
#include "gitlab/handlers/messages.h"
#include "gitlab/signing/signing_key.h"
#include "gitlab/storages.h"

namespace quorate::gitlab {
namespace {

// Empty if it cannot be found out.
std::string VersionOfGit(const service::Services& services) {
  constexpr std::size_t kBytesMax = 200;
  const auto child = services.deps.children.Launch(git::MakeCommand({"version"}));
  const Result<std::string> said = child ? (*child)->ReadStdout(kBytesMax) : child.error();
  std::string_view line = said ? std::string_view(*said) : "";
  return git::TakePrefix(line, "git version ") ? AsUtf8(TakeLine(line)) : "";
}

// Only the first call starts a process.
std::string KnownVersionOfGit(Backend& backend, service::Worker& worker) {
  {
    const MutexLock lock(backend.mutex);
    if (!backend.git_version.empty()) {
      return backend.git_version;
    }
  }
  std::string version = worker.Command([&backend] { return VersionOfGit(backend.services); });
  const MutexLock lock(backend.mutex);
  backend.git_version = version;
  return version;
}

Status ServerInfo(Context& context, const gitaly::ServerInfoRequest& /*request*/) {
  Backend& backend = context.request().backend;
  cluster::Node& node = context.node();
  gitaly::ServerInfoResponse response;
  response.set_server_version(backend.options.version);
  response.set_git_version(KnownVersionOfGit(backend, context.worker()));
  for (const std::string& storage : backend.options.storages) {
    // Without its id GitLab might take the storage for another one.
    if (!node.access().FindStorage(storage)) {
      QUORATE_TRY(context.worker().Command([&] {
        return EnsureStorage(node.metadata(), node.repositories(), backend.random, storage);
      }));
    }
    const std::optional<std::string> id = node.access().FindStorage(storage);
    QUORATE_TRY(id ? Ok() : Error(Code::kUnavailable, "the storage is being created"));
    auto& item = *response.add_storage_statuses();
    item.set_storage_name(storage);
    item.set_filesystem_id(*id);
    item.set_fs_type("quorate");
    item.set_readable(node.membership().CheckContact().has_value());
    item.set_writeable(item.readable() && node.repositories().CheckWritable());
    item.set_replication_factor(static_cast<std::uint32_t>(node.membership().CountReplicasKept()));
  }
  return context.Send(response);
}

// Of this node's disk, which all storages share.
Status DiskStatistics(Context& context, const gitaly::DiskStatisticsRequest& /*request*/) {
  const GitLabOptions& options = context.request().backend.options;
  struct statvfs disk {};
  QUORATE_TRY(statvfs(options.data_directory.c_str(), &disk) == 0
                  ? Ok()
                  : Error(Code::kInternal, "the disk cannot be measured"));
  gitaly::DiskStatisticsResponse response;
  for (const std::string& storage : options.storages) {
    auto& item = *response.add_storage_statuses();
    item.set_storage_name(storage);
    item.set_available(static_cast<std::int64_t>(disk.f_bavail * disk.f_frsize));
    item.set_used(static_cast<std::int64_t>((disk.f_blocks - disk.f_bfree) * disk.f_frsize));
  }
  return context.Send(response);
}

Status ReadinessCheck(Context& context, const gitaly::ReadinessCheckRequest& /*request*/) {
  gitaly::ReadinessCheckResponse response;
  if (const Status ready = context.request().backend.ready()) {
    response.mutable_ok_response();
  } else {
    auto& check = *response.mutable_failure_response()->add_failed_checks();
    check.set_name("cluster");
    check.set_error_message(AsUtf8(ready.error().message()));
  }
  return context.Send(response);
}

Status ServerSignature(Context& context, const gitaly::ServerSignatureRequest& /*request*/) {
  const GitLabOptions& options = context.request().backend.options;
  gitaly::ServerSignatureResponse response;
  response.set_public_key(options.signs() ? options.signing_key->public_key() : "");
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> ServerRpcs() {
  return {
      {"ServerService/DiskStatistics", Needs::kNothing, Typed<DiskStatistics>},
      {"ServerService/ReadinessCheck", Needs::kNothing, Typed<ReadinessCheck>},
      {"ServerService/ServerInfo", Needs::kNothing, Typed<ServerInfo>},
      {"ServerService/ServerSignature", Needs::kNothing, Typed<ServerSignature>},
  };
}

}  // namespace quorate::gitlab
