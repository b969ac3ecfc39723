#include "service/remote/rewrite_history.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "git/complaints.h"
#include "service/authorize.h"
#include "service/import/import_pack.h"
#include "service/read/repository_reader.h"
#include "service/remote/scratch_repository.h"
#include "service/remote/scratch_results.h"

namespace quorate::service {
namespace {

constexpr std::string_view kOriginal = "original.git";
constexpr std::string_view kRewritten = "rewritten.git";

struct RewriterMissingMark final : ErrorDetail {};

Result<Sha256Digest> DigestOfVisibleRefs(query::Repo& repo) {
  Sha256Hasher hasher;
  QUORATE_TRY(repo.host().ForEachRef("refs/", "", [&](const query::Ref& ref) {
    hasher.Update(fmt::format("{} {}\n", ref.id.ToHex(), ref.name));
    return repo.Step();
  }));
  return hasher.Finish();
}

Status RunFilterRepo(ScratchRepository& scratch, const RewriteOptions& options) {
  ScratchRepository::Job job{.arguments = {"filter-repo", fmt::format("--source={}", kOriginal),
                                           fmt::format("--target={}", kRewritten), "--partial",
                                           "--force", "--replace-refs=update-no-add", "--quiet"}};
  if (!options.blobs.empty()) {
    QUORATE_TRY(scratch.WriteFile("blobs", options.blobs));
    job.arguments.emplace_back("--strip-blobs-with-ids=blobs");
  }
  if (!options.redactions.empty()) {
    QUORATE_TRY(scratch.WriteFile("redactions", options.redactions));
    job.arguments.emplace_back("--replace-text=redactions");
  }
  const query::GitOutcome outcome = QUORATE_TRY(scratch.Try(job));
  if (outcome.status == 0) {
    return Ok();
  }
  if (git::Complains(outcome.errors, git::Complaint::kFilterRepoMissing)) {
    return Error(Code::kInternal,
                 "rewriting history needs the program git-filter-repo; install it on every node")
        .WithDetail(std::make_shared<RewriterMissingMark>());
  }
  // Its messages may quote the text that is to be redacted.
  return ScratchRepository::FailureOf(
      job,
      {.status = outcome.status,
       .errors = options.redactions.empty() ? outcome.errors : "a redaction may be malformed"});
}

// `git filter-repo` leaves out references to trees and blobs. To keep one could keep what was to be removed.
Status CheckNoneIsSkipped(query::Repo& repo, const std::vector<RefMove>& moves) {
  for (const RefMove& move : moves) {
    const std::optional<query::Ref> old =
        move.value.IsZero() ? QUORATE_TRY(repo.host().FindRef(move.name)) : std::nullopt;
    if (old && !QUORATE_TRY(repo.Peel(old->id, git::ObjectType::kCommit))) {
      return Error(Code::kInvalidArgument,
                   fmt::format("'{}' names no commit, so it cannot be rewritten; delete it first",
                               Printable(move.name)));
    }
  }
  return Ok();
}

}  // namespace

bool IsRewriterMissing(const Error& error) {
  return dynamic_cast<const RewriterMissingMark*>(error.detail()) != nullptr;
}

Status RewriteHistory(Worker& worker, const RequestContext& context,
                      const RepositoryHandle& repository, const RewriteOptions& options) {
  cluster::Node& node = worker.services().deps.node;
  QUORATE_TRY(Authorize(node.access(), context, Action::kConfigure, repository->name()));
  QUORATE_TRY(node.repositories().CheckWritable(*repository));
  const auto scratch = QUORATE_TRY(
      ScratchRepository::Open(worker, {.closing = repository->closing(), .makes_objects = true}));
  const auto reader = QUORATE_TRY(RepositoryReader::Open(worker, context, repository));
  query::Repo& repo = reader->repo();
  const Sha256Digest before = QUORATE_TRY(DigestOfVisibleRefs(repo));
  QUORATE_TRY(
      scratch->AddRepository(kOriginal, repo, ScratchRepository::Contents::kObjectsAndRefs));
  // With the objects it does not store the unchanged ones again.
  QUORATE_TRY(scratch->AddRepository(kRewritten, repo, ScratchRepository::Contents::kObjects));
  QUORATE_TRY(RunFilterRepo(*scratch, options));
  const ScratchResults results =
      QUORATE_TRY(ScratchResults::Find(*scratch, kRewritten, repo.format(), WalkRefsOf(repo)));
  QUORATE_TRY(CheckNoneIsSkipped(repo, results.moves()));
  // A reference that is new or has moved may still reach what was to be removed.
  const auto plan = [&](query::Repo& now) -> Result<RefPlan> {
    if (QUORATE_TRY(DigestOfVisibleRefs(now)) != before) {
      return Error(
          Code::kConflict,
          "source repository checksum altered: a reference has changed during the rewrite");
    }
    return RefPlan{.moves = results.moves()};
  };
  return ImportPack(
      worker, context, repository,
      [&results](const query::Sink& pack) { return results.SendPack(pack); }, plan);
}

}  // namespace quorate::service
