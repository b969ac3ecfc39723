// The files of a partition's objects, as its users see them, and when housekeeping last did something for them.
#include <charconv>
#include <string>

#include "cluster/partition/partition.h"
#include "cluster/partition/partition_times.h"
#include "objects/lfs_store.h"

namespace quorate::cluster {

std::optional<std::chrono::microseconds> ReadTime(env::FileSystem& files, const std::string& path) {
  const Result<std::string> text = files.ReadFile(path);
  std::int64_t micros = 0;
  if (!text ||
      std::from_chars(text->data(), text->data() + text->size(), micros).ec != std::errc()) {
    return std::nullopt;
  }
  return std::chrono::microseconds(micros);
}

Result<StorageDescription> Partition::DescribeStorage() {
  return StorageDescription{.files = QUORATE_TRY(objects_->Measure()),
                            .need = QUORATE_TRY(objects_->NeedsRepack()),
                            .last_repacked = ReadTime(env_.files, options_.root + kRepackedFile)};
}

// Without these files nothing is lost.
void Partition::RecordTime(const char* file) {
  const std::string now = std::to_string(env_.wall.Now().count()) + "\n";
  static_cast<void>(env_.files.WriteFile(options_.root + file, now));
}

void Partition::RecordRepackTried() {
  RecordTime(kRepackTriedFile);
}

// The answer is read last, because AnswerUpkeepRequests() writes it first.
bool Partition::awaits_upkeep() const {
  const UpkeepRequests requests = upkeep_requests();
  const bool has_lfs_work =
      objects_ != nullptr && (objects_->lfs().needs_sharing() || objects_->lfs().awaits_removal());
  return has_lfs_work || repacking_ || requests.is_new || requests.drop > drop_seen_.load() ||
         stays_for_upkeep_;
}

Partition::UpkeepRequests Partition::upkeep_requests() const {
  const int count = upkeep_requests_;
  return {.count = count,
          .is_new = count != upkeep_requests_seen_,
          .drop = objects_ == nullptr ? Lsn{} : objects_->newest_drop()};
}

void Partition::AnswerUpkeepRequests(const UpkeepRequests& seen, bool stays_awake) {
  stays_for_upkeep_ = stays_awake;
  upkeep_requests_seen_ = seen.count;
  drop_seen_ = seen.drop;
}

}  // namespace quorate::cluster
