#include "exporter/stored_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "access/records.h"
#include "archive/contents/positions.h"
#include "archive/format/words.h"
#include "cluster/meta/catalog.h"
#include "git/repository_name.h"

namespace quorate::exporter {
namespace {

Result<txn::Snapshot> ReadCatalogState(const StoppedData& data) {
  const auto replica = data.FindReplica(kMetaPartition);
  return data.ReadState(replica ? replica->storage_id : FirstStorageId(kMetaPartition));
}

std::string SpareNameOf(PartitionId partition) {
  return fmt::format("unnamed-{}", partition.value);
}

// Merges the applied records of the catalog with those of its tail, which come first.
class NameMerger {
 public:
  explicit NameMerger(const std::function<void(NamedPartition)>& visit) : visit_(visit) {}

  void AddOfTail(std::string_view name, std::string_view value) {
    if (std::optional<NamedPartition> named = Decode(name, value)) {
      named->warning = "its creation may be unacknowledged";
      names_of_tail_.insert(named->name);
      of_tail_[named->partition] = *named;
    }
  }

  void AddApplied(std::string_view name, std::string_view value, bool changes_in_tail) {
    std::optional<NamedPartition> named = Decode(name, value);
    if (!named) {
      return;
    }
    if (const auto later = of_tail_.find(named->partition); later != of_tail_.end()) {
      later->second.warning = later->second.name == named->name
                                  ? ""
                                  : fmt::format("its rename from {} may be unacknowledged", name);
      return;
    }
    if (changes_in_tail) {
      named->ends_in_tail = true;
      named->warning =
          fmt::format("the deletion of {} may be unacknowledged, so it is exported", name);
      named->name =
          names_of_tail_.contains(named->name) ? SpareNameOf(named->partition) : named->name;
    }
    visit_(*std::move(named));
  }

  Status Finish(const StoppedData& data) {
    for (auto& [partition, named] : of_tail_) {
      visit_(std::move(named));
    }
    std::ranges::sort(listed_);
    for (const PartitionId partition : data.ListPartitions()) {
      if (!std::ranges::binary_search(listed_, partition) && data.FindReplica(partition)) {
        visit_({.name = SpareNameOf(partition),
                .partition = partition,
                .is_nameless = true,
                .warning = "the node's catalog has no name for it, so it may be new or deleted"});
      }
    }
    return damage_;
  }

 private:
  // Nothing: the record is damaged, or its repository is deleted.
  std::optional<NamedPartition> Decode(std::string_view name, std::string_view value) {
    const Result<cluster::CatalogRecord> record = cluster::CatalogRecord::Decode(value);
    if (!record) {
      damage_ = damage_ ? Status(Error(record.error()).Wrap(name)) : damage_;
      return std::nullopt;
    }
    listed_.push_back(record->partition);
    if (record->state == cluster::CatalogRecord::State::kDeleting) {
      return std::nullopt;
    }
    const Status valid = git::CheckRepositoryName(name);  // An early release had fewer rules.
    return NamedPartition{.name = valid ? std::string(name) : SpareNameOf(record->partition),
                          .partition = record->partition,
                          .identity = record->identity.random,
                          .is_fork = record->identity.forked_from != PartitionId{},
                          .is_unfinished = record->is_unfinished_fork(),
                          .warning = valid ? "" : valid.error().message()};
  }

  const std::function<void(NamedPartition)>& visit_;
  std::map<PartitionId, NamedPartition> of_tail_;
  std::set<std::string> names_of_tail_;
  std::vector<PartitionId> listed_{kMetaPartition};
  Status damage_;
};

}  // namespace

StoredNames::StoredNames(const StoppedData& data)
    : data_(data),
      state_(ReadCatalogState(data)),
      tail_(state_ ? txn::ReadStoredTail(*state_, data.logs()) : txn::StoredTail()) {
}

Status StoredNames::ForEachApplied(std::string_view prefix, const Visit& visit) const {
  return QUORATE_TRY(state_).ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
    visit(key.substr(prefix.size()), value);
    return true;
  });
}

void StoredNames::ForEachInTail(std::string_view prefix, const Visit& visit) const {
  for (auto key = tail_.keys.lower_bound(std::string(prefix));
       key != tail_.keys.end() && key->first.starts_with(prefix); ++key) {
    if (const std::optional<std::string>& value = key->second) {
      visit(key->first.substr(prefix.size()), *value);
    }
  }
}

Status StoredNames::ForEach(const std::function<void(NamedPartition)>& visit) const {
  constexpr std::string_view kPrefix = cluster::kRepositoryKeyPrefix;
  NameMerger merger(visit);
  ForEachInTail(kPrefix, std::bind_front(&NameMerger::AddOfTail, &merger));
  const Status read = ForEachApplied(kPrefix, [&](std::string_view name, std::string_view value) {
    merger.AddApplied(name, value, tail_.keys.contains(fmt::format("{}{}", kPrefix, name)));
  });
  QUORATE_TRY(merger.Finish(data_));
  return read ? tail_.end : read;
}

// In Raft's order.
CatalogVersion StoredNames::version() const {
  return {
      .source = "cluster/" + data_.cluster(),
      .position = {tail_.last.term.value, tail_.last.lsn.value, state_ ? state_->lsn().value : 0}};
}

bool StoredNames::IsReliable() const {
  const auto replica = data_.FindReplica(kMetaPartition);
  return state_ && replica && !replica->is_set_aside && !data_.IsFenced(*state_) &&
         !data_.has_lost_writes() && !data_.cluster().empty();
}

Edition StoredNames::EditionOf(const NamedPartition& named) const {
  return {.lineage = fmt::format("cluster/{}/{}/{:x}", data_.cluster(), named.partition.value,
                                 named.identity),
          .partition = named.partition,
          .catalog = version(),
          .is_nameless = named.is_nameless};
}

std::string StoredNames::FindPresentName(const std::string& name) const {
  const std::string key = access::KeyOfFormerName(name).Encode();
  if (const auto later = tail_.keys.find(key); later != tail_.keys.end()) {
    return later->second.value_or(name);
  }
  const Result<std::optional<std::string>> applied = state_ ? state_->FindKey(key) : state_.error();
  return applied ? applied->value_or(name) : name;
}

std::map<std::string, std::int64_t> StoredNames::FindPurges(PartitionId partition) const {
  std::map<std::string, std::int64_t> purges;
  const auto add = [&purges](std::string_view id, std::string_view time) {
    purges[std::string(id)] =
        ParseNumber<std::int64_t>(time).value_or(std::numeric_limits<std::int64_t>::max());
  };
  // Only a replica that lags needs these, so a damaged catalog does not fail the repository.
  static_cast<void>(ForEachApplied(archive::PurgeKeysOf(partition), add));
  ForEachInTail(archive::PurgeKeysOf(partition), add);
  return purges;
}

}  // namespace quorate::exporter
