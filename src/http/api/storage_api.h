// The jobs on the files of one repository (docs/openapi.yaml).
#pragma once

#include "cluster/common/storage.h"
#include "http/api/job.h"
#include "http/common/request.h"

namespace quorate::http {

Json StorageJson(const cluster::StorageDescription& storage);

Result<Job> JoinPacks(Request& request);
Result<Job> PurgeObjects(Request& request);
Result<Job> CheckObjects(Request& request);
Result<Job> RestoreFromArchive(Request& request);
Result<Job> RenewInArchive(Request& request);

}  // namespace quorate::http
