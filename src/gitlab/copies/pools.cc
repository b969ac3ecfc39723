// Also the RPCs of ObjectPoolService.
#include "gitlab/copies/pools.h"

#include <re2/re2.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/posix/hard_link.h"
#include "gitlab/copies/forks.h"
#include "gitlab/copies/sources.h"
#include "gitlab/handlers/messages.h"
#include "gitlab/names.h"
#include "gitlab/target.h"
#include "service/commands/repository_commands.h"
#include "service/commands/transact.h"
#include "service/import/copy_refs.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kPoolVariable = "gitlab.pool";

Result<std::string> NameOfPool(Context& context, const gitaly::ObjectPool& pool) {
  std::string name =
      QUORATE_TRY(NameOfTarget(context.request().backend.options, pool.repository()));
  return IsPoolPath(pool.repository().relative_path()) ? Result<std::string>(std::move(name))
                                                       : Invalid("invalid object pool directory");
}

Status CheckPoolExists(Context& context, const std::string& name) {
  return QUORATE_TRY(IsKnownRepository(context, name))
             ? Ok()
             : Refusal(StatusCode::kFailedPrecondition,
                       "object pool is not a valid git repository");
}

Status CheckSameStorage(const gitaly::ObjectPool& pool, const gitaly::Repository& other) {
  return pool.repository().storage_name() == other.storage_name()
             ? Ok()
             : Invalid("origin has different storage than object pool");
}

// REQUIRES: the RPC reads a repository, so this replica is current.
Result<std::vector<std::string>> PoolOfCall(Context& context) {
  cluster::Repository& member = *context.request().repository;
  return QUORATE_TRY(member.transactions().LocalSnapshot()).FindConfig(member.id(), kPoolVariable);
}

// `paths` has one value, or none to leave the pool.
Status SetPool(Context& context, cluster::Repository& member,
               const std::vector<std::string>& paths) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const std::vector<std::string> before =
        QUORATE_TRY(transaction.FindConfig(member.id(), kPoolVariable));
    if (!before.empty() && !paths.empty() && before != paths) {
      return Error(Code::kInternal, "the repository is linked to the pool " + before.back());
    }
    return transaction.StageConfig(member.id(), std::string(kPoolVariable), before, paths);
  };
  QUORATE_TRY(context.worker().Command([&] {
    return service::Transact(context.worker().services(), context.request().caller,
                             service::Action::kConfigure, member, stage);
  }));
  return Ok();
}

Status CreateObjectPool(Context& context, const gitaly::CreateObjectPoolRequest& request) {
  QUORATE_TRY(request.has_origin() ? Ok() : Invalid("no origin repository"));
  QUORATE_TRY(request.object_pool().has_repository() ? Ok() : Invalid("no object pool repository"));
  const std::string name = context.request().name =
      QUORATE_TRY(NameOfPool(context, request.object_pool()));
  QUORATE_TRY(CheckSameStorage(request.object_pool(), request.origin()));
  QUORATE_TRY(CreateCopy(context, name, request.origin(), ""));
  return context.Send(gitaly::CreateObjectPoolResponse());
}

Status DeleteObjectPool(Context& context, const gitaly::DeleteObjectPoolRequest& request) {
  Request& call = context.request();
  call.name = QUORATE_TRY(NameOfPool(context, request.object_pool()));
  if (QUORATE_TRY(IsKnownRepository(context, call.name))) {
    const Status removed = context.worker().Command([&call] {
      return service::DeleteRepository(call.backend.services, call.caller, call.name, {});
    });
    QUORATE_TRY(removed || removed.error().code() == Code::kNotFound ? Ok() : removed);
  }
  return context.Send(gitaly::DeleteObjectPoolResponse());
}

Status LinkRepositoryToObjectPool(Context& context,
                                  const gitaly::LinkRepositoryToObjectPoolRequest& request) {
  Request& call = context.request();
  call.name = QUORATE_TRY(NameOfTarget(call.backend.options, request.repository()));
  const service::RepositoryHandle member = QUORATE_TRY(RequireReplica(context, call.name));
  const std::string pool = QUORATE_TRY(NameOfPool(context, request.object_pool()));
  QUORATE_TRY(CheckSameStorage(request.object_pool(), request.repository()));
  QUORATE_TRY(CheckPoolExists(context, pool));
  QUORATE_TRY(SetPool(context, *member, {request.object_pool().repository().relative_path()}));
  return context.Send(gitaly::LinkRepositoryToObjectPoolResponse());
}

Status DisconnectGitAlternates(Context& context,
                               const gitaly::DisconnectGitAlternatesRequest& /*request*/) {
  QUORATE_TRY(SetPool(context, *context.request().repository, {}));
  return context.Send(gitaly::DisconnectGitAlternatesResponse());
}

Status FetchIntoObjectPool(Context& context, const gitaly::FetchIntoObjectPoolRequest& request) {
  QUORATE_TRY(request.has_origin() ? Ok() : Invalid("origin is empty"));
  QUORATE_TRY(request.has_object_pool() ? Ok() : Invalid("object pool is empty"));
  QUORATE_TRY(CheckSameStorage(request.object_pool(), request.origin()));
  Request& call = context.request();
  call.name = QUORATE_TRY(NameOfPool(context, request.object_pool()));
  QUORATE_TRY(CheckPoolExists(context, call.name));
  const service::RepositoryHandle pool = QUORATE_TRY(RequireReplica(context, call.name));
  const std::unique_ptr<service::ImportSource> origin =
      QUORATE_TRY(OpenSource(context, request.origin()));
  QUORATE_TRY(service::MirrorRefs(context.worker(), call.caller, pool, *origin,
                                  {"refs/", "refs/remotes/origin/"}));
  return context.Send(gitaly::FetchIntoObjectPoolResponse());
}

Status GetObjectPool(Context& context, const gitaly::GetObjectPoolRequest& request) {
  gitaly::GetObjectPoolResponse response;
  const std::string& storage = request.repository().storage_name();
  for (const std::string& path : QUORATE_TRY(PoolOfCall(context))) {
    if (IsPoolPath(path) &&
        QUORATE_TRY(IsKnownRepository(context, QUORATE_TRY(NameOf(storage, path))))) {
      response.mutable_object_pool()->mutable_repository()->set_storage_name(storage);
      response.mutable_object_pool()->mutable_repository()->set_relative_path(AsUtf8(path));
    }
  }
  return context.Send(response);
}

}  // namespace

bool IsPoolPath(std::string_view path) {
  static const RE2 pattern(R"(@pools/([0-9a-f]{2})/([0-9a-f]{2})/([0-9a-f]{4})[0-9a-f]{60}\.git$)");
  std::string first;
  std::string second;
  std::string both;
  return RE2::PartialMatch(std::string(path), pattern, &first, &second, &both) &&
         first + second == both;
}

Result<std::uint64_t> MeasurePooled(Context& context) {
  std::uint64_t bytes = 0;
  if (!QUORATE_TRY(PoolOfCall(context)).empty()) {
    const objects::ObjectStore& objects = context.request().repository->objects();
    for (const objects::StoredFile& file : QUORATE_TRY(objects.ListFiles())) {
      bytes += env::HasOtherNames(objects.objects_directory() + "/" + file.name) ? file.size : 0;
    }
  }
  return bytes;
}

std::vector<Rpc> PoolRpcs() {
  constexpr Rpc::Effect kWrites = Rpc::Effect::kWrites;
  return {
      {"ObjectPoolService/CreateObjectPool", Needs::kNothing, Typed<CreateObjectPool>, kWrites},
      {"ObjectPoolService/DeleteObjectPool", Needs::kNothing, Typed<DeleteObjectPool>, kWrites},
      {"ObjectPoolService/DisconnectGitAlternates", Needs::kReplica, Typed<DisconnectGitAlternates>,
       kWrites},
      {"ObjectPoolService/FetchIntoObjectPool", Needs::kNothing, Typed<FetchIntoObjectPool>,
       kWrites},
      {"ObjectPoolService/GetObjectPool", Needs::kRead, Typed<GetObjectPool>},
      {"ObjectPoolService/LinkRepositoryToObjectPool", Needs::kNothing,
       Typed<LinkRepositoryToObjectPool>, kWrites},
  };
}

}  // namespace quorate::gitlab
