#include "cluster/placement/replica_sizes.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "cluster/common/may_have_replica.h"
#include "cluster/disk/replica_size.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::minutes kAgain(1);  // While a partition changes; and for lost replicas.
constexpr int kPollsMax = 100;             // In one call.
constexpr std::uint64_t kLarge = 1 << 20;  // Smaller replicas have no record.
constexpr std::uint64_t kNoticeable = 16;  // A change by less than this part is not stored.
constexpr std::size_t kRelativesMeasuredMax = 8;

bool Differs(std::uint64_t a, std::uint64_t b) {
  return (a > b ? a - b : b - a) > b / kNoticeable;
}

}  // namespace

std::vector<PartitionId> ReplicaSizes::Poll(std::vector<std::shared_ptr<Partition>> open,
                                            const std::vector<PartitionId>& closed) {
  if (deps_.env.clock.Monotonic() >= reviews_at_) {
    ReviewRecords();
  }
  MeasureOpen(std::move(open));
  for (const PartitionId partition : closed) {
    MeasureWithRelatives(partition);
  }
  return std::exchange(changed_, {});
}

std::uint64_t ReplicaSizes::MeasureLargestFormer() {
  const std::map<StorageId, std::uint64_t> known = std::exchange(former_, {});
  std::uint64_t largest = 0;
  int looks = 0;
  for (const StorageId storage_id : deps_.records.SetAside()) {
    const StorageId in_use = deps_.records.StoredAs(PartitionOf(storage_id));
    const auto awaits_copy = [&] {
      return storage_id < in_use && !MayHaveReplica(*deps_.stores.logs, in_use);
    };
    if (const auto found = known.find(storage_id); found != known.end()) {
      former_.insert(*found);
    } else if (++looks <= kPollsMax) {
      former_[storage_id] =
          awaits_copy() ? MeasureFolder(deps_.env.files, deps_.folder_of(storage_id)).bytes : 0;
    } else {
      continue;
    }
    if (former_[storage_id] >= std::max(kLarge, largest) && awaits_copy()) {
      largest = former_[storage_id];
    }
  }
  return largest;
}

void ReplicaSizes::MeasureOpen(std::vector<std::shared_ptr<Partition>> open) {
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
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
    const bool has_files = MeasureWithRelatives(partition->id());
    // The first push follows the creation within seconds, and may be the largest.
    seen_.insert_or_assign(partition->id(),
                           Seen{.applied = applied, .at = has_files ? now : now - kAgain});
  }
  std::erase_if(seen_, [&present](const auto& item) { return !present.contains(item.first); });
}

// A replica may be removed while it is measured, and its record is written after that. A stored size may also lack
// its record of shared bytes.
void ReplicaSizes::ReviewRecords() {
  LocalRecords& records = deps_.records;
  for (int looks = 0; looks < kPollsMax; ++looks) {
    reviewed_ = records.FindSizeAfter(reviewed_).value_or(PartitionId{});
    if (reviewed_ == PartitionId{}) {
      reviews_at_ = deps_.env.clock.Monotonic() + kAgain;
      is_first_review_ = false;
      return;
    }
    const auto member = deps_.stores.logs->FindMember(records.StoredAs(reviewed_));
    if (!member && member.error().code() == Code::kNotFound) {
      static_cast<void>(records.SaveSize(reviewed_, 0));
    } else if (is_first_review_ && records.SharedSizeOf(reviewed_) == 0 &&
               HasRelatives(reviewed_)) {
      Measure(reviewed_);
    }
  }
}

bool ReplicaSizes::HasRelatives(PartitionId partition) const {
  return !deps_.catalog.ListFamily(partition, 1).empty();
}

// A repository begins to share its files without any change of its own.
bool ReplicaSizes::MeasureWithRelatives(PartitionId partition) {
  const LocalRecords& records = deps_.records;
  const std::uint64_t before = records.SharedSizeOf(partition);
  const bool has_files = Measure(partition);
  if (const std::uint64_t shared = records.SharedSizeOf(partition); shared > before) {
    for (const PartitionId relative : deps_.catalog.ListFamily(partition, kRelativesMeasuredMax)) {
      if (records.SharedSizeOf(relative) < shared && records.SizeOf(relative) > 0) {
        Measure(relative);
      }
    }
  }
  return has_files;
}

// Without the result the record stays as it is.
bool ReplicaSizes::Measure(PartitionId partition) {
  LocalRecords& records = deps_.records;
  const StorageId storage_id = records.StoredAs(partition);
  const Result<txn::Snapshot> state = txn::Snapshot::Take(storage_id, *deps_.stores.store);
  const Result<ReplicaSize> measured =
      state ? MeasureReplica(deps_.env.files, deps_.folder_of(storage_id) + "/objects", *state,
                             HasRelatives(partition))
            : state.error();
  if (!measured) {
    return false;
  }
  const ReplicaSize size = measured->bytes < kLarge ? ReplicaSize() : *measured;
  const std::uint64_t shared = records.SharedSizeOf(partition);
  if (Differs(size.shared, shared) ||
      Differs(size.bytes - size.shared, records.SizeOf(partition) - shared)) {
    static_cast<void>(records.SaveSize(partition, size.bytes, size.shared));
    changed_.push_back(partition);
  }
  return measured->has_packs;
}

}  // namespace quorate::cluster
