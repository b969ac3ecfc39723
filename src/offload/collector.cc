#include "offload/collector.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/recovery/recovery_result.h"
#include "git/object/lfs_pointer.h"
#include "offload/census.h"
#include "offload/deletion.h"
#include "offload/records.h"

namespace quorate::offload {
namespace {

using std::chrono::microseconds;

struct Listed {
  std::pair<Sha256Digest, std::uint32_t> name;  // The stem and the number.
  bool is_used = false;
  bool is_marked = false;
  std::uint64_t bytes = 0;
};

std::pair<Sha256Digest, std::uint32_t> PackedName(const Copy& copy) {
  return {git::ParseLfsId(copy.stem).value_or(Sha256Digest()), copy.number};
}

class Round {
 public:
  // The snapshot and the moment must precede the census.
  Round(const Place& place, txn::Snapshot meta, Moment begun)
      : place_(place),
        meta_(std::move(meta)),
        begun_(std::move(begun)),
        batch_(place.node.meta(), place.cancelled) {}

  Status Run(Repairs& repairs) {
    unnamed_damage_ = QUORATE_TRY(ReadDamage(meta_));
    std::size_t marks = unnamed_damage_.size();
    const std::optional<std::string> checked = QUORATE_TRY(meta_.FindKey(kCheckedKey));
    unchecked_for_ = begun_.AgeOf(checked.value_or("")).value_or(microseconds(0));
    const LfsIds held = QUORATE_TRY(FindHolds(place_.node));
    QUORATE_TRY(List());
    QUORATE_TRY(TakeCensus(place_.node, {.lists_all = true}, std::bind_front(&Round::Visit, this),
                           place_.cancelled));
    QUORATE_TRY(UpdateMarks(held));
    if (!due_.empty() && !HasReplicasSetAside(place_.node)) {
      QUORATE_TRY(DeleteCopies(place_, due_));
    }
    for (auto suspect = suspects_.begin(); suspect != suspects_.end() && marks < Repairs::kMarksMax;
         ++suspect) {
      marks += QUORATE_TRY(repairs.Examine(suspect->second)) ? 0 : 1;
    }
    QUORATE_TRY(begun_.is_exact() ? batch_.Set(kCheckedKey, begun_.stamp()) : Ok());
    return batch_.Flush();
  }

 private:
  Status List() {
    const archive::ArchiveFiles& files = place_.files.plain();
    for (const std::string& folder : QUORATE_TRY(archive::ListLfsFolders(files))) {
      for (const Copy& copy :
           QUORATE_TRY(archive::ListLfsCopies(files, folder, archive::Storage::Sizes::kWanted))) {
        listed_.push_back({.name = PackedName(copy), .bytes = copy.bytes});
      }
    }
    std::ranges::sort(listed_, {}, &Listed::name);
    return Ok();
  }

  Listed* Find(const Copy& copy) {
    const auto name = PackedName(copy);
    const auto found = std::ranges::lower_bound(listed_, name, {}, &Listed::name);
    return found != listed_.end() && found->name == name ? &*found : nullptr;
  }

  // Stems are random, so each picks a moment within the interval. The reads are spread evenly without a cursor.
  bool HasTurn(const Listed& listed) const {
    const std::int64_t interval = microseconds(place_.options.check_interval).count();
    const auto phase = static_cast<std::int64_t>(ReadBigEndian64(listed.name.first.view()) >> 2);
    return interval > 0 && (begun_.time().count() + phase) % interval < unchecked_for_.count();
  }

  void Visit(PartitionId /*partition*/, const ReplicaFiles& replica, bool is_newest) {
    for (const txn::LfsFile& file : replica.in_bucket) {
      const Copy copy = place_.files.CopyOf(file);
      Listed* const listed = Find(copy);
      if (listed != nullptr) {
        listed->is_used = !QUORATE_INJECTED(cluster::injected_bugs, overlook_lfs_names);
      }
      if (!is_newest || (!damaged_.empty() && damaged_.contains(NameOf(copy)))) {
        continue;
      }
      if (!unnamed_damage_.empty() && unnamed_damage_.erase(NameOf(copy)) > 0) {
        damaged_.insert(NameOf(copy));
      } else if (listed == nullptr || listed->bytes != place_.files.StoredSize(file.size) ||
                 HasTurn(*listed)) {
        suspects_.emplace(NameOf(copy), file);
      }
    }
  }

  Status UpdateMarks(const LfsIds& held) {
    const Moment now = QUORATE_TRY(Moment::Take(place_.node.metadata()));
    std::set<std::string> held_stems;
    for (const Sha256Digest& id : held) {
      held_stems.insert(place_.files.StemOf(id));
    }
    QUORATE_TRY(ReviewUnused(held_stems, now));
    for (const Listed& listed : listed_) {
      if (const Copy copy{.stem = listed.name.first.ToHex(), .number = listed.name.second};
          !listed.is_used && !listed.is_marked && !held_stems.contains(copy.stem)) {
        QUORATE_TRY(batch_.Set(KeyOf(kUnusedKeys, copy), now.exact_stamp()));
      }
    }
    for (const auto& [name, file] : unnamed_damage_) {
      QUORATE_TRY(batch_.Set(std::string(kDamagedKeys) + name, std::nullopt));
    }
    QUORATE_TRY(ExpireMarks(kRetiredKeys, now));
    QUORATE_TRY(ExpireMarks(kDeletedKeys, now));
    return batch_.Flush();
  }

  Status ReviewUnused(const std::set<std::string>& held_stems, const Moment& now) {
    const microseconds alone_for =
        QUORATE_TRY(FindRivalAge(meta_, begun_)).value_or(microseconds::max());
    return ForEachRecord(
        meta_, kUnusedKeys, [&](std::string_view name, std::string_view stamp) -> Status {
          std::string key = fmt::format("{}{}", kUnusedKeys, name);
          const Copy copy = Copy::Parse(name).value_or(Copy());
          Listed* const listed = Find(copy);
          if (listed == nullptr || listed->is_used) {
            return batch_.Set(std::move(key), std::nullopt);
          }
          listed->is_marked = true;
          const std::optional<microseconds> age = begun_.AgeOf(stamp);
          if (age && std::min(*age, alone_for) >= place_.options.grace &&
              !held_stems.contains(copy.stem)) {
            due_.push_back({.copy = copy, .mark = key, .stamp = std::string(stamp)});
          }
          return age ? Ok() : batch_.Set(std::move(key), now.exact_stamp());
        });
  }

  // A repository that has gone back in time may name a deleted copy. Its tombstone would prevent the repair.
  Status ExpireMarks(std::string_view prefix, const Moment& now) {
    const microseconds lifetime =
        std::max<microseconds>(place_.options.grace, std::chrono::days(1));
    return ForEachRecord(
        meta_, prefix, [&](std::string_view name, std::string_view stamp) -> Status {
          std::string key = fmt::format("{}{}", prefix, name);
          const std::optional<microseconds> age = begun_.AgeOf(stamp);
          if (age > lifetime || (prefix == kDeletedKeys && suspects_.contains(std::string(name)))) {
            return batch_.Set(std::move(key), std::nullopt);
          }
          return age ? Ok() : batch_.Set(std::move(key), now.stamp());
        });
  }

  const Place& place_;
  const txn::Snapshot meta_;
  const Moment begun_;
  KeyBatch batch_;
  microseconds unchecked_for_{0};
  std::vector<Listed> listed_;
  std::vector<DoomedCopy> due_;
  // The keys of these three are the names of copies.
  std::map<std::string, txn::LfsFile> suspects_;
  std::map<std::string, txn::LfsFile> unnamed_damage_;
  std::set<std::string> damaged_;
};

}  // namespace

Status Collect(const Place& place, Ownership& ownership, Rivals& rivals, Repairs& repairs) {
  QUORATE_TRY(ownership.Check());
  QUORATE_TRY(rivals.Beat());
  txn::Snapshot meta = QUORATE_TRY(place.AwaitMeta());
  return Round(place, std::move(meta), QUORATE_TRY(Moment::Take(place.node.metadata())))
      .Run(repairs);
}

}  // namespace quorate::offload
