// The RPCs about a repository as a whole.
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/scrubbing/replica_checks.h"
#include "gitlab/copies/pools.h"
#include "gitlab/handlers/messages.h"
#include "gitlab/housekeeping/fsck_answer.h"
#include "query/processes/git_tools.h"
#include "service/commands/repository_commands.h"
#include "service/read/long_job.h"

namespace quorate::gitlab {
namespace {

constexpr std::uint64_t kKibibyte = 1024;

// It asks only the directory, and wakes no group.
Status RepositoryExists(Context& context, const gitaly::RepositoryExistsRequest& /*request*/) {
  QUORATE_TRY(context.worker().CurrentSnapshot(context.node().meta()));
  gitaly::RepositoryExistsResponse response;
  response.set_exists(context.node().catalog().Knows(context.request().name));
  return context.Send(response);
}

Status CreateRepository(Context& context, const gitaly::CreateRepositoryRequest& request) {
  QUORATE_TRY(gitaly::ObjectFormat_IsValid(request.object_format())
                  ? Ok()
                  : Invalid("unknown object format"));
  cluster::CreateRepositoryOptions options{
      .name = context.request().name,
      .format = request.object_format() == gitaly::OBJECT_FORMAT_SHA256 ? git::ObjectFormat::kSha256
                                                                        : git::ObjectFormat::kSha1};
  if (!request.default_branch().empty()) {
    options.default_branch = "refs/heads/" + request.default_branch();
  }
  const auto created = context.worker().Command([&]() -> Result<service::RepositoryHandle> {
    QUORATE_TRY(context.node().repositories().RemoveUnfinished(options.name));
    return service::CreateRepository(context.worker().services(), context.request().caller,
                                     options);
  });
  if (!created) {
    return created.error().code() == Code::kAlreadyExists
               ? Refusal(StatusCode::kAlreadyExists, "repository exists already")
               : created.error();
  }
  return context.Send(gitaly::CreateRepositoryResponse());
}

Status RemoveRepository(Context& context, const gitaly::RemoveRepositoryRequest& /*request*/) {
  const Request& request = context.request();
  const Status removed = context.worker().Command([&request] {
    return service::DeleteRepository(request.backend.services, request.caller, request.name, {});
  });
  if (!removed) {
    return removed.error().code() == Code::kNotFound
               ? Refusal(StatusCode::kNotFound, "repository does not exist")
               : removed.error();
  }
  return context.Send(gitaly::RemoveRepositoryResponse());
}

Status GetObjectFormat(Context& context, const gitaly::ObjectFormatRequest& /*request*/) {
  gitaly::ObjectFormatResponse response;
  response.set_format(context.repo().format() == git::ObjectFormat::kSha256
                          ? gitaly::OBJECT_FORMAT_SHA256
                          : gitaly::OBJECT_FORMAT_SHA1);
  return context.Send(response);
}

// GitLab asks after a push, and keeps the answer. So the newest objects must be in files.
Result<objects::StoreFigures> Measure(Context& context) {
  QUORATE_TRY(context.request().repository->objects().PrepareForGit());
  objects::StoreFigures files = QUORATE_TRY(context.request().repository->DescribeStorage()).files;
  files.bytes -= std::min(files.bytes, QUORATE_TRY(MeasurePooled(context)));  // Quotas use it.
  return files;
}

Status RepositorySize(Context& context, const gitaly::RepositorySizeRequest& /*request*/) {
  gitaly::RepositorySizeResponse response;
  response.set_size(static_cast<std::int64_t>(QUORATE_TRY(Measure(context)).bytes / kKibibyte));
  return context.Send(response);
}

Status GetObjectDirectorySize(Context& context,
                              const gitaly::GetObjectDirectorySizeRequest& /*request*/) {
  const auto& quarantine = context.request().read.quarantine;
  gitaly::GetObjectDirectorySizeResponse response;
  response.set_size(static_cast<std::int64_t>(
      (quarantine != nullptr ? quarantine->bytes() : QUORATE_TRY(Measure(context)).bytes) /
      kKibibyte));
  return context.Send(response);
}

// With "files" Gitaly takes a repository over in a form that needs no reftable.
Status RepositoryInfo(Context& context, const gitaly::RepositoryInfoRequest& /*request*/) {
  const objects::StoreFigures files = QUORATE_TRY(Measure(context));
  gitaly::RepositoryInfoResponse response;
  response.set_size(files.bytes);
  response.mutable_references()->set_reference_backend(
      gitaly::RepositoryInfoResponse::ReferencesInfo::REFERENCE_BACKEND_FILES);
  response.mutable_objects()->set_size(files.bytes);
  response.mutable_objects()->set_recent_size(files.bytes);
  response.mutable_objects()->set_packfile_count(files.packs);
  response.mutable_objects()->set_loose_objects_count(files.loose_objects);
  return context.Send(response);
}

Status ObjectsSize(Context& context, const gitaly::ObjectsSizeRequest& first) {
  constexpr std::size_t kRevisionsMax = 1'000'000;
  gitaly::ObjectsSizeRequest request = first;
  request.clear_repository();
  std::vector<std::string> revisions;
  do {
    QUORATE_TRY(request.has_repository()
                    ? Invalid("subsequent requests must not contain repository")
                    : CheckRevisions(request.revisions(), {.pseudo = true}));
    revisions.insert(revisions.end(), request.revisions().begin(), request.revisions().end());
    QUORATE_TRY(revisions.size() > kRevisionsMax
                    ? Error(Code::kResourceExhausted,
                            fmt::format("one call may name at most {} revisions", kRevisionsMax))
                    : Ok());
  } while (QUORATE_TRY(context.Receive(request)));
  const query::RevisionSet set =
      QUORATE_TRY(Blamed(query::ParseRevisions(context.repo(), revisions), StatusCode::kNotFound));
  gitaly::ObjectsSizeResponse response;
  response.set_size(QUORATE_TRY(query::MeasureObjects(context.repo(), set)));
  return context.Send(response);
}

// As `quorate repo fsck`: it checks all replicas, and has damaged ones replaced.
Result<cluster::CheckReport> Check(Context& context) {
  service::Worker& worker = context.worker();
  cluster::Repository& repository = *context.request().repository;
  return service::RunLongJob(worker, [&] {
    Result<cluster::CheckReport> report =
        context.node().replica_checks().Run(repository, {.cancelled = worker.cancelled()});
    if (report && report->replace_here) {
      context.node().replica_checks().GiveUp(repository);
    }
    return report;
  });
}

// `repo_only` leaves out the pool. No repository reads through one, so that always holds.
Status Fsck(Context& context, const gitaly::FsckRequest& /*request*/) {
  gitaly::FsckResponse response;
  const cluster::CheckReport report = QUORATE_TRY(Check(context));
  response.set_error(QUORATE_TRY(FsckAnswerOf(report)));
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> RepositoryRpcs() {
  return {
      {"RepositoryService/CreateRepository", Needs::kName, Typed<CreateRepository>,
       Rpc::Effect::kWrites},
      {"RepositoryService/Fsck", Needs::kReplica, Typed<Fsck>},
      {"RepositoryService/GetObjectDirectorySize", Needs::kRead, Typed<GetObjectDirectorySize>},
      {"RepositoryService/ObjectFormat", Needs::kRead, Typed<GetObjectFormat>},
      {"RepositoryService/ObjectsSize", Needs::kRead, Typed<ObjectsSize>},
      {"RepositoryService/RemoveRepository", Needs::kName, Typed<RemoveRepository>,
       Rpc::Effect::kWrites},
      {"RepositoryService/RepositoryExists", Needs::kName, Typed<RepositoryExists>},
      {"RepositoryService/RepositoryInfo", Needs::kRead, Typed<RepositoryInfo>},
      {"RepositoryService/RepositorySize", Needs::kRead, Typed<RepositorySize>},
  };
}

}  // namespace quorate::gitlab
