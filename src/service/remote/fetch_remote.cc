#include "service/remote/fetch_remote.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "git/complaints.h"
#include "objects/object_store.h"
#include "service/authorize.h"
#include "service/import/import_pack.h"
#include "service/read/repository_reader.h"
#include "service/remote/remote_refs.h"
#include "service/remote/scratch_repository.h"
#include "service/remote/scratch_results.h"

namespace quorate::service {
namespace {

constexpr std::string_view kFetchedAsProof = "proof.git";

Status FetchInto(ScratchRepository& scratch, std::string_view name,
                 const RemoteFetchOptions& options) {
  ScratchRepository::Job job{
      .repository = name,
      .arguments = {"fetch", "--quiet", "--no-write-fetch-head", "--no-recurse-submodules",
                    options.force ? "--force" : "--no-force",
                    options.prune ? "--prune" : "--no-prune",
                    options.all_tags ? "--tags" : "--no-tags", "origin"},
      .config = {{"remote.origin.followRemoteHEAD", "never"}}};
  for (const std::string& refspec : options.refspecs) {
    if (refspec.contains('\0')) {
      return Error(Code::kInvalidArgument, "a refspec contains NUL");
    }
    job.config.emplace_back("remote.origin.fetch", refspec);
  }
  const query::GitOutcome outcome = QUORATE_TRY(TryDownload(scratch, job));
  // Git is silent about the references that would need force, and moves the others.
  const bool has_only_skipped = outcome.status == 1 &&
                                !git::Complains(outcome.errors, git::Complaint::kError) &&
                                !git::Complains(outcome.errors, git::Complaint::kFatal);
  return outcome.status == 0 || has_only_skipped ? Ok()
                                                 : ScratchRepository::FailureOf(job, outcome);
}

// Git also finds the bytes of removed objects in the store, and then does not download them.
Result<bool> MayUseRemovedObjects(ScratchRepository& scratch, const ScratchResults& results,
                                  cluster::Repository& repository) {
  const objects::ObjectStore& store = repository.objects();
  bool may_use = store.has_inherited_objects();
  if (may_use || store.newest_drop() == Lsn{}) {
    return may_use;
  }
  const query::RecordSplitter check('\n', [&](std::string_view hex) {
    const std::optional<git::ObjectId> id = git::ObjectId::FromHex(repository.format(), hex);
    may_use = may_use || !id || store.IsDropped(*id);
    return scratch.worker().Pace();
  });
  QUORATE_TRY(scratch.Run({.repository = kFetched,
                           .arguments = {"rev-list", "--objects", "--no-object-names", "--stdin"},
                           .feed =
                               [&results](const query::Sink& input) {
                                 return results.FeedTips(/*excludes_old=*/true, input);
                               }},
                          check));
  // The bases of deltas are in the downloaded pack, which Git lists alone if it does not see the store.
  env::FileSystem& files = scratch.worker().services().deps.files;
  const std::string alternates = scratch.PathOf(kFetched) + "/objects/info/alternates";
  QUORATE_TRY(files.Rename(alternates, alternates + ".off"));
  QUORATE_TRY(scratch.Run({.repository = kFetched,
                           .arguments = {"cat-file", "--batch-all-objects", "--unordered",
                                         "--batch-check=%(objectname)"}},
                          check));
  QUORATE_TRY(files.Rename(alternates + ".off", alternates));
  return may_use;
}

// A remote that only knows the id of a purged object must not bring it back. So it has to send everything.
Status ProveRemoteHasAll(ScratchRepository& scratch, const ScratchResults& results,
                         const RemoteFetchOptions& options) {
  QUORATE_TRY(FetchInto(scratch, kFetchedAsProof, options));
  return scratch.Run({.repository = kFetchedAsProof,
                      .arguments = {"rev-list", "--objects", "--quiet", "--stdin"},
                      .feed = [&results](const query::Sink& input) {
                        return results.FeedTips(/*excludes_old=*/false, input);
                      }});
}

}  // namespace

Status PrepareScratchFetch(ScratchRepository& scratch, query::Repo& repo) {
  QUORATE_TRY(scratch.AddRepository(kFetched, repo, ScratchRepository::Contents::kObjectsAndRefs));
  return scratch.AddRepository(kFetchedAsProof, repo, ScratchRepository::Contents::kNothing);
}

Result<ScratchResults> FetchIntoScratch(ScratchRepository& scratch, cluster::Repository& repository,
                                        RefWalk before, const RemoteFetchOptions& options) {
  QUORATE_TRY(FetchInto(scratch, kFetched, options));
  ScratchResults results =
      QUORATE_TRY(ScratchResults::Find(scratch, kFetched, repository.format(), std::move(before)));
  if (results.has_new_values() && QUORATE_TRY(MayUseRemovedObjects(scratch, results, repository))) {
    QUORATE_TRY(ProveRemoteHasAll(scratch, results, options));
  }
  return results;
}

Result<std::vector<RefMove>> FetchRemote(Worker& worker, const RequestContext& context,
                                         const RepositoryHandle& repository, const Remote& remote,
                                         const RemoteFetchOptions& options) {
  cluster::Node& node = worker.services().deps.node;
  QUORATE_TRY(Authorize(node.access(), context, Action::kConfigure, repository->name()));
  QUORATE_TRY(node.repositories().CheckWritable(*repository));
  const auto scratch =
      QUORATE_TRY(ScratchRepository::Open(worker, {.remote = &remote,
                                                   .closing = repository->closing(),
                                                   .time_max = options.time_max,
                                                   .makes_objects = true}));
  const auto reader = QUORATE_TRY(RepositoryReader::Open(worker, context, repository));
  QUORATE_TRY(PrepareScratchFetch(*scratch, reader->repo()));
  const ScratchResults results =
      QUORATE_TRY(FetchIntoScratch(*scratch, *repository, WalkRefsOf(reader->repo()), options));
  if (!results.moves().empty()) {
    QUORATE_TRY(ImportPack(
        worker, context, repository,
        [&results](const query::Sink& pack) { return results.SendPack(pack); },
        [&results](query::Repo& /*repo*/) -> Result<RefPlan> {
          return RefPlan{.moves = results.moves()};
        }));
  }
  return results.moves();
}

}  // namespace quorate::service
