// The RPCs with which GitLab moves a repository to this cluster, or away from it.
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/codes.h"
#include "cluster/common/no_local_replica.h"
#include "gitlab/copies/sources.h"
#include "gitlab/handlers/messages.h"
#include "gitlab/hooks/custom_hooks.h"
#include "query/files/blob.h"
#include "service/commands/repository_commands.h"
#include "service/import/copy_refs.h"
#include "service/import/snapshot_tar.h"

namespace quorate::gitlab {
namespace {

Result<std::string> ReadHooksOf(Context& context, const gitaly::Repository& source) {
  const SourcePlace place = QUORATE_TRY(LocateSource(context, source));
  if (const auto* const here = std::get_if<service::RepositoryHandle>(&place)) {
    return ReadCustomHooks(QUORATE_TRY(context.worker().CurrentSnapshot((*here)->transactions())),
                           (*here)->id());
  }
  gitaly::GetCustomHooksRequest request;
  *request.mutable_repository() = source;
  RemoteCall call(context, std::get<RemoteServer>(place), "RepositoryService/GetCustomHooks",
                  request);
  std::string tar;
  for (gitaly::GetCustomHooksResponse answer;
       tar.size() <= kCustomHooksBytesMax && QUORATE_TRY(call.Receive(answer));) {
    tar += answer.data();
  }
  return tar;
}

// One call of ReplicateRepository. The target is visible while it is filled, so that a repeat finds what has arrived.
class MoveIn {
 public:
  MoveIn(Context& context, const gitaly::Repository& source)
      : context_(context), call_(context.request()), source_(source) {}

  // GitLab does not repeat the call, so it continues after an election here or at the source.
  Status Run() {
    constexpr int kAttempts = 30;
    for (int attempt = 1;; ++attempt) {
      Status moved = Attempt();
      if (moved || !has_begun_ || !IsTransientFailure(moved.error())) {
        return moved;
      }
      if (attempt == kAttempts || call_.backend.stopping) {
        return Error(Code::kInternal, "the move is incomplete, and a repeat continues it: " +
                                          moved.error().message());
      }
      QUORATE_TRY(Wait());
    }
  }

 private:
  static bool IsTransientFailure(const Error& error) {
    return cluster::NoLocalReplicaOf(error) == nullptr &&
           (IsTransient(error.code()) || error.code() == Code::kAlreadyExists);
  }

  Status Wait() {
    context_.worker().fiber().Pause([]() -> Awaitable<void> {
      asio::steady_timer timer(co_await asio::this_coro::executor);
      timer.expires_after(std::chrono::milliseconds(500));
      co_await timer.async_wait(asio::use_awaitable);
    });
    return context_.worker().Pace();
  }

  Status Attempt() {
    service::Worker& worker = context_.worker();
    Result<service::RepositoryHandle> found = RequireReplica(context_, call_.name);
    QUORATE_TRY(found || found.error().code() == Code::kNotFound ? Ok() : found.error());
    const std::unique_ptr<service::ImportSource> source = QUORATE_TRY(Open());
    if (found && (*found)->format() != QUORATE_TRY(source->Format())) {
      return Error(Code::kInvalidArgument, "the two repositories have different object formats");
    }
    const std::string head = QUORATE_TRY(source->HeadTarget());
    QUORATE_TRY(head.empty()
                    ? Refusal(StatusCode::kFailedPrecondition, "HEAD of the source names no branch")
                    : Ok());
    const std::string hooks = QUORATE_TRY(ReadHooksOf(context_, source_));
    QUORATE_TRY(CheckCustomHooks(call_.backend.options, hooks));
    has_begun_ = true;
    const service::RepositoryHandle target = found ? *found : QUORATE_TRY(Create(*source));
    // HEAD comes first, because each request for objects names its history as known.
    QUORATE_TRY(service::MoveRefs(worker, call_.caller, target, [&head](query::Repo&) {
      return service::RefPlan{.head = head};
    }));
    QUORATE_TRY(worker.Command([&] {
      return WriteCustomHooks(worker.services(), call_.backend.options, call_.caller, *target,
                              hooks);
    }));
    return service::MirrorRefs(worker, call_.caller, target, *source, {"refs/", "refs/"});
  }

  Result<std::unique_ptr<service::ImportSource>> Open() {
    Result<std::unique_ptr<service::ImportSource>> source = OpenSource(context_, source_);
    if (!source && source.error().code() == Code::kNotFound) {
      return Refusal(StatusCode::kNotFound, "invalid source repository");
    }
    return source;
  }

  Result<service::RepositoryHandle> Create(service::ImportSource& source) {
    const cluster::CreateRepositoryOptions options{.name = call_.name,
                                                   .format = QUORATE_TRY(source.Format())};
    return context_.worker().Command([&]() -> Result<service::RepositoryHandle> {
      QUORATE_TRY(context_.node().repositories().RemoveUnfinished(options.name));
      return service::CreateRepository(call_.backend.services, call_.caller, options);
    });
  }

  Context& context_;
  Request& call_;
  const gitaly::Repository& source_;
  bool has_begun_ = false;  // Then UNAVAILABLE would be a false promise.
};

Status ReplicateRepository(Context& context, const gitaly::ReplicateRepositoryRequest& request) {
  QUORATE_TRY(request.has_source() ? Ok() : Invalid("source repository cannot be empty"));
  QUORATE_TRY(request.source().storage_name() == request.repository().storage_name()
                  ? Invalid("repository and source have the same storage")
                  : Ok());
  QUORATE_TRY(MoveIn(context, request.source()).Run());
  return context.Send(gitaly::ReplicateRepositoryResponse());
}

Status GetSnapshot(Context& context, const gitaly::GetSnapshotRequest& /*request*/) {
  gitaly::GetSnapshotResponse response;
  return service::WriteSnapshotTar(context.worker(), context.repo(), DataSink(context, response));
}

Status GetConfig(Context& context, const gitaly::GetConfigRequest& /*request*/) {
  gitaly::GetConfigResponse response;
  response.set_data(service::BareConfig(context.repo().format()));
  return context.Send(response);
}

// Gitaly has no such file any more, and sends the .gitattributes of HEAD.
Status GetInfoAttributes(Context& context, const gitaly::GetInfoAttributesRequest& /*request*/) {
  gitaly::GetInfoAttributesResponse response;
  const std::optional<query::Entry> file =
      QUORATE_TRY(EntryAt(context.repo(), "HEAD", ".gitattributes"));
  const std::uint64_t size =
      file && file->is_blob() ? QUORATE_TRY(context.repo().ReadInfo(file->id)).size : 0;
  if (!file || size == 0) {
    return context.Send(response);
  }
  const query::Sink send =
      DataSink(context, response, &gitaly::GetInfoAttributesResponse::mutable_attributes);
  return query::StreamBlob(context.repo(), file->id, size, size, send);
}

}  // namespace

std::vector<Rpc> MoveRpcs() {
  return {
      {"RepositoryService/GetConfig", Needs::kRead, Typed<GetConfig>},
      {"RepositoryService/GetInfoAttributes", Needs::kRead, Typed<GetInfoAttributes>},
      {"RepositoryService/GetSnapshot", Needs::kRead, Typed<GetSnapshot>},
      {"RepositoryService/ReplicateRepository", Needs::kName, Typed<ReplicateRepository>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
