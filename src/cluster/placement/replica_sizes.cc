#include "cluster/placement/replica_sizes.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::minutes kAgain(1);  // While a partition changes; and for lost replicas.
constexpr int kPollsMax = 100;             // In one call.
constexpr std::uint64_t kLarge = 1 << 20;  // Smaller replicas have no record.
constexpr std::uint64_t kNoticeable = 16;  // A change by less than this part is not stored.

bool Differs(std::uint64_t a, std::uint64_t b) {
  return (a > b ? a - b : b - a) > b / kNoticeable;
}

}  // namespace

void ReplicaSizes::Poll(std::vector<std::shared_ptr<Partition>> open) {
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  if (now >= drops_at_) {
    DropLost();
    drops_at_ = now + kAgain;
  }
  // Continues where the last call ended, so that every partition has its turn.
  std::stable_partition(open.begin(), open.end(),
                        [this](const auto& partition) { return partition->id() > last_; });
  std::set<PartitionId> present;
  int looks = 0;
  for (const std::shared_ptr<Partition>& partition : open) {
    present.insert(partition->id());
    const Lsn applied = partition->transactions().status().applied;
    const auto seen = seen_.find(partition->id());
    const bool known =
        seen != seen_.end() && (seen->second.applied == applied || now - seen->second.at < kAgain);
    if (known || !partition->has_objects() || looks == kPollsMax) {
      continue;
    }
    ++looks;
    last_ = partition->id();
    const bool has_files = Measure(partition->id(), partition->objects().objects_directory());
    // The first push follows the creation within seconds, and may be the largest.
    seen_.insert_or_assign(partition->id(),
                           Seen{.applied = applied, .at = has_files ? now : now - kAgain});
  }
  std::erase_if(seen_, [&present](const auto& item) { return !present.contains(item.first); });
}

// A replica may be removed while it is measured, and its record is written after that.
void ReplicaSizes::DropLost() {
  for (const auto& [partition, bytes] : records_.sizes()) {
    const auto member = stores_.logs->FindMember(records_.StoredAs(partition));
    if (!member && member.error().code() == Code::kNotFound) {
      static_cast<void>(records_.SaveSize(partition, 0));
    }
  }
}

// Without the result the record stays as it is. Housekeeping may remove files meanwhile, for example.
bool ReplicaSizes::Measure(PartitionId partition, const std::string& objects) {
  const std::string packs = objects + "/pack/";
  const Result<std::vector<std::string>> names =
      env_.files.Exists(packs) ? env_.files.List(packs) : std::vector<std::string>();
  const Result<txn::Snapshot> snapshot =
      txn::Snapshot::Take(records_.StoredAs(partition), *stores_.store);
  std::uint64_t bytes = 0;
  const auto add = [&bytes](const txn::LfsFile& file) {
    bytes += file.size;
    return Ok();
  };
  if (!names || !snapshot || !txn::ForEachLfsFile(*snapshot, add)) {
    return false;
  }
  for (const std::string& name : *names) {
    const Result<std::uint64_t> size = env_.files.FileSize(packs + name);
    if (!size) {
      return false;
    }
    bytes += *size;
  }
  bytes = bytes < kLarge ? 0 : bytes;
  if (Differs(bytes, records_.SizeOf(partition))) {
    static_cast<void>(records_.SaveSize(partition, bytes));
  }
  return !names->empty();
}

}  // namespace quorate::cluster
