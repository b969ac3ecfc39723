#include "server/commands/offline_bucket.h"

#include <functional>
#include <string_view>
#include <vector>

#include "offload/records.h"
#include "server/commands/archive_arguments.h"
#include "server/config/config.h"
#include "server/config/lfs_options.h"
#include "txn/blocking.h"

namespace quorate::server {

Result<std::unique_ptr<OfflineBucket>> OfflineBucket::Open(const std::string& config_file) {
  if (config_file.empty()) {
    return std::unique_ptr<OfflineBucket>();
  }
  Config config;
  QUORATE_TRY(ReadConfigFile(config_file, config));
  if (config.lfs_target.empty()) {
    return Error(Code::kInvalidArgument,
                 config_file + " has no lfs.target; without an LFS bucket, leave out --config");
  }
  std::unique_ptr<OfflineBucket> bucket(new OfflineBucket(QUORATE_TRY(LfsOptionsOf(config))));
  bucket->files_ = QUORATE_TRY(
      offload::BucketFiles::Open(WithPatience(bucket->options_.place), bucket->disk_, "1"));
  return bucket;
}

Status OfflineBucket::CheckIsNotNeeded(cluster::Node& node) {
  if (QUORATE_TRY(QUORATE_TRY(txn::AwaitSnapshot(node.meta())).FindKey(offload::kUsedKey))) {
    return Error(Code::kAlreadyExists,
                 "this restore has put LFS files into a bucket. Repeat it with the same --config, "
                 "or empty the directory");
  }
  return Ok();
}

Result<archive::WriteToBucket> OfflineBucket::ClaimFor(cluster::Node& node) {
  const offload::Place place{.options = options_,
                             .files = files_.value(),
                             .node = node,
                             .clock = clock_,
                             .logger = logger_,
                             .cancelled = {}};
  QUORATE_TRY(place.AwaitMeta());  // The node leads after that.
  QUORATE_TRY(ownership_.emplace(place).Establish());
  return archive::WriteToBucket(
      std::bind_front(&offload::CopyWriter::Store, &writer_.emplace(place, *ownership_, holds_)));
}

Status OfflineBucket::Fetch(const Sha256Digest& id, const std::string& path) {
  const offload::BucketFiles& files = files_.value();
  const auto fetch = [&](const offload::Copy& copy) -> Status {
    const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(disk_.NewFile(path));
    QUORATE_TRY(files.Read(copy, [&file](std::string_view bytes) { return file->Append(bytes); }));
    return file->Close();
  };
  // Nearly every file has its first copy, so the folder is listed only if that fails.
  Status fetched = fetch({.stem = files.StemOf(id)});
  if (!fetched && fetched.error().code() == Code::kCorruption) {
    for (const offload::Copy& copy : QUORATE_TRY(files.ListCopiesOf({id}))) {
      fetched = fetched || copy.number == 1 ? fetched : fetch(copy);
    }
  }
  return fetched;
}

}  // namespace quorate::server
