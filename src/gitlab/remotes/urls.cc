// The RPCs that contact another Git server: imports, and mirrors in both directions.
#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "service/remote/clone.h"
#include "service/remote/fetch_remote.h"
#include "service/remote/push_mirror.h"
#include "service/remote/remote_refs.h"

namespace quorate::gitlab {
namespace {

template <class Params, class Message>
service::Remote RemoteWithKeys(const Params& params, const Message& request) {
  return {.url = params.url(),
          .authorization = params.http_authorization_header(),
          .resolved_address = params.resolved_address(),
          .ssh_key = request.ssh_key(),
          .known_hosts = request.known_hosts()};
}

Status CheckRemote(const service::Remote& remote) {
  const Result<service::RemoteAccess> access = service::AccessOf(remote);
  return access
             ? Ok()
             : Invalid(remote.url.empty() ? "blank or empty remote URL" : access.error().message());
}

std::vector<std::string> RefspecsOf(const gitaly::Remote& remote) {
  std::vector<std::string> refspecs;
  for (const std::string& map : remote.mirror_refmaps()) {
    refspecs.push_back(map == "all_refs"                 ? "refs/*:refs/*"
                       : map == "heads" || map == "tags" ? fmt::format("refs/{0}/*:refs/{0}/*", map)
                                                         : map);
  }
  if (refspecs.empty()) {
    refspecs.emplace_back("refs/*:refs/*");
  }
  return refspecs;
}

// As in Gitaly, a deletion does not count as a change.
Status FetchRemote(Context& context, const gitaly::FetchRemoteRequest& request) {
  const service::Remote remote = RemoteWithKeys(request.remote_params(), request);
  QUORATE_TRY(request.has_remote_params() ? CheckRemote(remote) : Invalid("missing remote params"));
  service::RemoteFetchOptions options{.refspecs = RefspecsOf(request.remote_params()),
                                      .force = request.force(),
                                      .prune = !request.no_prune(),
                                      .all_tags = !request.no_tags()};
  if (request.timeout() > 0) {
    options.time_max = std::chrono::seconds(request.timeout());
  }
  const Request& call = context.request();
  gitaly::FetchRemoteResponse response;
  response.set_tags_changed(!request.check_tags_changed());
  for (const service::RefMove& move : QUORATE_TRY(
           service::FetchRemote(context.worker(), call.caller, call.repository, remote, options))) {
    if (!move.value.IsZero()) {
      response.set_repo_changed(true);
      response.set_tags_changed(response.tags_changed() || move.name.starts_with("refs/tags/"));
    }
  }
  return context.Send(response);
}

Status CreateRepositoryFromUrl(Context& context,
                               const gitaly::CreateRepositoryFromURLRequest& request) {
  const service::Remote remote{.url = request.url(),
                               .authorization = request.http_authorization_header(),
                               .resolved_address = request.resolved_address()};
  QUORATE_TRY(CheckRemote(remote));
  const Request& call = context.request();
  const Status cloned =
      service::CloneRemote(context.worker(), call.caller, call.name, remote, request.mirror());
  if (!cloned && service::IsRemoteMissing(cloned.error())) {
    gitaly::CreateRepositoryFromURLError detail;
    detail.mutable_remote_not_found();
    return Refusal(StatusCode::kNotFound, "cloning repository: repository at given URL not found",
                   detail);
  }
  return cloned ? context.Send(gitaly::CreateRepositoryFromURLResponse()) : cloned;
}

Status FindRemoteRepository(Context& context, const gitaly::FindRemoteRepositoryRequest& request) {
  QUORATE_TRY(CheckSet(request.remote(), "remote"));
  const service::Remote remote{.url = request.remote(),
                               .resolved_address = request.resolved_address()};
  gitaly::FindRemoteRepositoryResponse response;
  response.set_exists(QUORATE_TRY(service::HasRemoteHead(context.worker(), remote)));
  return context.Send(response);
}

Status FindRemoteRootRef(Context& context, const gitaly::FindRemoteRootRefRequest& request) {
  const service::Remote remote{.url = request.remote_url(),
                               .authorization = request.http_authorization_header(),
                               .resolved_address = request.resolved_address()};
  QUORATE_TRY(CheckRemote(remote));
  const std::optional<std::string> branch =
      QUORATE_TRY(service::FindRemoteBranch(context.worker(), remote));
  if (!branch) {
    return Refusal(StatusCode::kNotFound, "no remote HEAD found");
  }
  gitaly::FindRemoteRootRefResponse response;
  response.set_ref(AsUtf8(*branch));
  return context.Send(response);
}

Result<std::vector<std::string>> ReceiveBranchPatterns(Context& context,
                                                       gitaly::UpdateRemoteMirrorRequest request) {
  constexpr std::size_t kBytesMax = 16 << 20;
  std::vector<std::string> patterns;
  std::size_t bytes = 0;
  do {
    for (const std::string& pattern : request.only_branches_matching()) {
      bytes += sizeof(std::string) + patterns.emplace_back(pattern).size();
    }
    QUORATE_TRY(bytes > kBytesMax
                    ? Error(Code::kResourceExhausted, "the call has too many patterns")
                    : Ok());
  } while (QUORATE_TRY(context.Receive(request)));
  return patterns;
}

Status UpdateRemoteMirror(Context& context, const gitaly::UpdateRemoteMirrorRequest& request) {
  const service::Remote remote = RemoteWithKeys(request.remote(), request);
  QUORATE_TRY(request.has_remote() ? CheckRemote(remote) : Invalid("missing Remote"));
  service::MirrorOptions options{.keeps_divergent = request.keep_divergent_refs()};
  options.branches = QUORATE_TRY(ReceiveBranchPatterns(context, request));
  const Request& call = context.request();
  gitaly::UpdateRemoteMirrorResponse response;
  for (const std::string& name : QUORATE_TRY(
           service::PushMirror(context.worker(), call.caller, call.repository, remote, options))) {
    response.add_divergent_refs(name);
  }
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> RemoteRpcs() {
  return {
      {"RemoteService/FindRemoteRepository", Needs::kNothing, Typed<FindRemoteRepository>},
      {"RemoteService/FindRemoteRootRef", Needs::kReplica, Typed<FindRemoteRootRef>},
      {"RemoteService/UpdateRemoteMirror", Needs::kReplica, Typed<UpdateRemoteMirror>},
      {"RepositoryService/CreateRepositoryFromURL", Needs::kName, Typed<CreateRepositoryFromUrl>,
       Rpc::Effect::kWrites},
      {"RepositoryService/FetchRemote", Needs::kReplica, Typed<FetchRemote>, Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
