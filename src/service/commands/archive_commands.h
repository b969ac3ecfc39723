// What commands for one repository do with the server's archive. Calls block.
#pragma once

#include <chrono>
#include <optional>
#include <stop_token>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "service/services.h"

namespace quorate::service {

// What becomes of the archived copies of purged objects.
struct ArchivedCopies {
  std::optional<std::chrono::seconds>
      expire_at{};  // At the latest, since 1970. Nothing: they never do.
  // The bucket keeps the bytes of expired files as noncurrent versions. Nothing: it has not answered that.
  std::optional<bool> keeps_versions = false;
};
// After a purge. Nothing: this server writes no archive.
Result<std::optional<ArchivedCopies>> ArchivePurge(const Services& services,
                                                   cluster::Repository& repository,
                                                   const std::vector<git::ObjectId>& objects,
                                                   const std::stop_token& cancelled);

// archive::Renew()
Result<Lsn> RenewInArchive(const Services& services, cluster::Repository& repository,
                           const std::stop_token& cancelled);

}  // namespace quorate::service
