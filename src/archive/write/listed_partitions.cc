#include "archive/write/listed_partitions.h"

#include <string_view>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/server_records.h"

namespace quorate::archive {
namespace {

Result<std::vector<PartitionId>> ReadNamedPartitions(const ArchiveFiles& files,
                                                     const ManifestFileName& name) {
  std::vector<PartitionId> named;
  QUORATE_TRY(ReadManifestFile(files, name, [&named](std::string_view key, std::string_view value) {
    if (const auto parsed = ParseRepository(std::string(key), std::string(value))) {
      if (const std::optional<ArchivedRepository>& repository = *parsed) {
        named.push_back(repository->partition);
      }
    }
    return false;
  }));
  return named;
}

}  // namespace

Status ListedPartitions::Update(const ArchiveFiles& files, std::int64_t now_unix_micros) {
  const std::vector<ManifestFileName> names =
      QUORATE_TRY(ListRecentManifestFiles(files, now_unix_micros));
  std::set<PartitionId> found;
  bool has_skipped = false;  // The file may be put back.
  auto name = names.rbegin();
  const auto is_in_timeline = [&] {
    return name != names.rend() && name->timeline == names.back().timeline;
  };
  for (; is_in_timeline() && name->path() != newest_; ++name) {
    const Result<std::vector<PartitionId>> named = ReadNamedPartitions(files, *name);
    if (!named && named.error().code() == Code::kCorruption) {
      has_skipped = true;
      continue;  // A restore goes round it, too.
    }
    QUORATE_TRY(named);
    found.insert(named->begin(), named->end());
    if (name->all) {
      break;
    }
  }
  const bool continues = is_in_timeline() && name->path() == newest_;
  newest_ = names.empty() || has_skipped ? "" : names.back().path();
  const MutexLock lock(mutex_);
  if (continues) {
    listed_.merge(found);
  } else {
    listed_.swap(found);
  }
  return Ok();
}

bool ListedPartitions::Contains(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return listed_.contains(partition);
}

}  // namespace quorate::archive
