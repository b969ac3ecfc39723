#include "service/commands/archive_commands.h"

#include "archive/contents/identity.h"
#include "archive/contents/positions.h"
#include "archive/contents/restore_test_records.h"
#include "archive/write/expiry.h"
#include "archive/write/renew.h"
#include "cluster/common/versions.h"
#include "offload/lfs_bucket.h"

namespace quorate::service {
namespace {

// The reason goes to the log, because it names the bucket and the account.
std::optional<bool> FindKeepsVersions(const Services& services, const std::stop_token& cancelled) {
  if (!archive::IsBucket(services.options.archive.target)) {
    return false;
  }
  const Result<archive::ArchiveFiles> files =
      archive::ArchiveFiles::Open(services.options.archive, services.deps.files, "", cancelled);
  const Result<bool> keeps = files ? files->KeepsVersions() : Result<bool>(files.error());
  if (!keeps) {
    services.deps.logger.Warn("versioning of the bucket unknown",
                              {{"reason", keeps.error().message()}});
    return std::nullopt;
  }
  return *keeps;
}

}  // namespace

Result<std::optional<ArchivedCopies>> ArchivePurge(const Services& services,
                                                   cluster::Repository& repository,
                                                   const std::vector<git::ObjectId>& objects,
                                                   const std::stop_token& cancelled) {
  const cluster::Metadata& metadata = services.deps.node.metadata();
  if (services.options.archive.target.empty()) {
    return std::optional<ArchivedCopies>();
  }
  const std::chrono::microseconds now = metadata.wall_clock.Now();
  QUORATE_TRY(archive::RecordPurge(metadata.meta, repository.partition(), objects, now, cancelled));
  ArchivedCopies copies{.keeps_versions = FindKeepsVersions(services, cancelled)};
  // The base follows with the next comparison at the latest. Expiry then waits for the retention time and its own next run.
  if (const std::chrono::seconds keep = services.options.archive_keep; keep.count() > 0) {
    // The retention time begins only when the cluster version has risen.
    const bool waits = metadata.version.in_use() < cluster::kVersionOfRunningTime;
    const auto begin = waits ? now + cluster::NodeOptions().may_go_back_for : now;
    copies.expire_at =
        std::chrono::ceil<std::chrono::seconds>(begin) + keep + 2 * archive::SweepInterval(keep);
  }
  return std::optional(copies);
}

Result<Lsn> RenewInArchive(const Services& services, cluster::Repository& repository,
                           const std::stop_token& cancelled) {
  cluster::Node& node = services.deps.node;
  if (services.options.archive.target.empty()) {
    return Error(Code::kNotFound, "this server writes no archive: [backup] target is not set");
  }
  // A disk that is not mounted must get no files.
  archive::ArchiveFiles files = QUORATE_TRY(
      archive::ArchiveFiles::Open(services.options.archive, services.deps.files, "renew"));
  QUORATE_TRY(archive::ArchiveIdentity::CheckIsOwn(files, node.metadata()));
  offload::LfsBucket* const bucket = services.deps.lfs_bucket;
  const Lsn based = QUORATE_TRY(archive::Renew(files, node.metadata(), node.repositories(),
                                               repository, node.wall_clock().Now(), cancelled,
                                               bucket == nullptr ? nullptr : bucket->NewReader()));
  // If this fails, the rehearsal follows within a day.
  static_cast<void>(archive::TestAgain(node.meta(), repository.partition(), cancelled));
  return based;
}

}  // namespace quorate::service
