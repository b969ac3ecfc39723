// The files of a partition's objects, as its users see them, and when housekeeping last did something for them.
#include <charconv>
#include <string>

#include "cluster/partition/partition.h"
#include "cluster/partition/partition_times.h"

namespace quorate::cluster {
namespace {

// In the partition's root: the time in microseconds since 1970, in decimal. Not synced.
constexpr const char* kJoinedFile = "/joined";

}  // namespace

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
                            .last_joined = ReadTime(env_.files, options_.root + kJoinedFile)};
}

bool Partition::IsReceiving() const {
  if (objects_ == nullptr) {
    return false;
  }
  const Result<std::vector<std::string>> arriving = env_.files.List(options_.root + "/incoming");
  return arriving && !arriving->empty();
}

// Without these files nothing is lost.
void Partition::RecordTime(const char* file) {
  const std::string now = std::to_string(env_.clock.WallUnix().count()) + "\n";
  static_cast<void>(env_.files.WriteFile(options_.root + file, now));
}

void Partition::RecordJoined() {
  RecordTime(kJoinedFile);
}

void Partition::RecordPruned() {
  RecordTime(kPrunedFile);
}

std::optional<std::chrono::microseconds> Partition::LastPruned() const {
  return ReadTime(env_.files, options_.root + kPrunedFile);
}

}  // namespace quorate::cluster
