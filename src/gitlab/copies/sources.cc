#include "gitlab/copies/sources.h"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/common/no_local_replica.h"
#include "cluster/common/replica_holds.h"
#include "gitlab/copies/remote_source.h"
#include "gitlab/target.h"
#include "service/import/local_source.h"
#include "service/read_repository.h"

namespace quorate::gitlab {
namespace {

Result<service::RepositoryHandle> FindHere(Context& context, const std::string& name) {
  Result<service::RepositoryHandle> found =
      context.worker().fiber().Await<Result<service::RepositoryHandle>>(
          [&] { return service::FindRepository(context.worker().services(), name); });
  if (found && !context.node().access().IsInStorage(name)) {
    return Error(Code::kUnavailable, "the storage is being created");
  }
  return cluster::HoldReplica(std::move(found));
}

Result<RemoteServer> NodeWithReplica(Context& context, const std::string& name,
                                     const cluster::NoLocalReplica& elsewhere) {
  Backend& backend = context.request().backend;
  net::Fiber& fiber = context.worker().fiber();
  const std::vector<NodeId> failed;
  const NodeId node = QUORATE_TRY(fiber.Await<Result<NodeId>>([&] {
    return backend.referrals.FindReplica(name, elsewhere, cluster::Preference::kLeader, failed);
  }));
  RemoteServer server{.name = fmt::format("node {}", node.value),
                      .token = backend.options.tokens.front(),
                      .on_lost = [&backend, name, node] { backend.referrals.Forget(name, node); }};
  server.endpoint = QUORATE_TRY(
      fiber.Await<Result<grpc::Endpoint>>([&] { return backend.referrals.FindEndpoint(node); }));
  return server;
}

}  // namespace

Result<SourcePlace> LocateSource(Context& context, const gitaly::Repository& repository) {
  const Request& request = context.request();
  QUORATE_TRY(CheckComplete(repository));
  if (!IsOwnStorage(request.backend.options, repository)) {
    return SourcePlace(QUORATE_TRY(
        ForeignServer(request.exchange.Metadata("gitaly-servers"), repository.storage_name())));
  }
  const std::string name = QUORATE_TRY(NameOfTarget(request.backend.options, repository));
  const Result<service::RepositoryHandle> found = FindHere(context, name);
  const cluster::NoLocalReplica* const elsewhere =
      found ? nullptr : cluster::NoLocalReplicaOf(found.error());
  if (elsewhere != nullptr) {
    return SourcePlace(QUORATE_TRY(NodeWithReplica(context, name, *elsewhere)));
  }
  return SourcePlace(QUORATE_TRY(found));
}

Result<std::unique_ptr<service::ImportSource>> OpenSource(Context& context,
                                                          const gitaly::Repository& repository) {
  const SourcePlace place = QUORATE_TRY(LocateSource(context, repository));
  if (const auto* const server = std::get_if<RemoteServer>(&place)) {
    return OpenRemoteSource(context, *server, repository);
  }
  return service::OpenLocalSource(context.worker(), context.request().caller,
                                  std::get<service::RepositoryHandle>(place));
}

Result<service::RepositoryHandle> RequireReplica(Context& context, const std::string& name) {
  Result<service::RepositoryHandle> found = FindHere(context, name);
  if (!found) {
    context.request().name = name;
  }
  return found;
}

Result<bool> IsKnownRepository(Context& context, const std::string& name) {
  QUORATE_TRY(context.worker().CurrentSnapshot(context.node().meta()));
  return context.node().catalog().Knows(name);
}

}  // namespace quorate::gitlab
