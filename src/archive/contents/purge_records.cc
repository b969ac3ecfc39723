#include "archive/contents/purge_records.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>

#include "archive/contents/contents.h"
#include "archive/contents/positions.h"
#include "archive/format/words.h"
#include "cluster/common/versions.h"
#include "cluster/meta/catalog.h"
#include "txn/blocking.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::archive {
namespace {

std::string PurgeListKeysOf(PartitionId partition) {
  return fmt::format("{}{}/", kPurgeListKeys, partition.value);
}

std::string CopyKeyOf(PartitionId copy) {
  return fmt::format("{}{}", kCopyKeys, copy.value);
}

// 0 if the text is no number.
PartitionId PartitionOfText(std::string_view text) {
  return PartitionId{ParseNumber<std::uint64_t>(text).value_or(0)};
}

Status CommitPurgeRecords(const cluster::Metadata& metadata, const ServerRecords& records) {
  if (records.empty() || metadata.version.in_use() < cluster::kVersionOfPurgedIds) {
    return Ok();
  }
  return txn::StatusOf(txn::RunTransaction(metadata.meta, {}, [&](txn::Transaction& transaction) {
    Status staged = Ok();
    for (auto one = records.begin(); staged && one != records.end(); ++one) {
      staged = transaction.StageKey(one->first, std::nullopt, one->second);
    }
    return staged;
  }));
}

// A purge from before cluster version 7 has only the key with its time, and counts as listed.
void ApplyPurgeList(const ServerRecords& records, PartitionId partition,
                    std::set<git::ObjectId>& refused) {
  const std::string listed = PurgeListKeysOf(partition);
  for (const std::string& prefix : {PurgeKeysOf(partition), listed}) {
    for (auto key = records.lower_bound(prefix);
         key != records.end() && key->first.starts_with(prefix); ++key) {
      const auto id = txn::ParsePurgedId(std::string_view(key->first).substr(prefix.size()));
      if (id && prefix == listed && key->second == "0") {
        refused.erase(*id);
      } else if (id) {
        refused.insert(*id);
      }
    }
  }
}

// The descent of the repositories in one manifest.
class Descent {
 public:
  Descent(const ServerRecords& records, const std::vector<ArchivedRepository>& repositories)
      : records_(records) {
    for (const ArchivedRepository& one : repositories) {
      origins_.emplace(one.partition, one.identity.forked_from);
    }
  }

  // Returns the partition, its origin, and so on. With `follows_copies` it continues with the source of a restore.
  std::vector<PartitionId> Trace(PartitionId partition, bool follows_copies) const {
    std::vector<PartitionId> line;
    for (std::set<PartitionId> seen = {PartitionId{}}; seen.insert(partition).second;) {
      line.push_back(partition);
      const auto source = follows_copies ? records_.find(CopyKeyOf(partition)) : records_.end();
      partition = source == records_.end() ? OriginOf(partition) : PartitionOfText(source->second);
    }
    return line;
  }

 private:
  PartitionId OriginOf(PartitionId fork) const {
    const auto found = origins_.find(fork);
    return found == origins_.end() ? cluster::FindOriginOfDeletedFork(records_, fork)
                                   : found->second;
  }

  const ServerRecords& records_;
  std::map<PartitionId, PartitionId> origins_;
};

}  // namespace

Status RecordPurgeList(const cluster::Metadata& metadata, PartitionId partition,
                       const PurgeListChanges& changes) {
  ServerRecords records;
  for (const auto& [id, is_listed] : changes) {
    records[PurgeListKeysOf(partition) + id.ToHex()] = is_listed ? "1" : "0";
  }
  return CommitPurgeRecords(metadata, records);
}

void AddPurgeListsAndFamilies(const ServerRecords& records, const ServerRecords& newest,
                              std::vector<ArchivedRepository>& repositories) {
  const Descent descent(records, repositories);
  for (ArchivedRepository& archived : repositories) {
    const std::vector<PartitionId> origins =
        descent.Trace(archived.partition, /*follows_copies=*/false);
    for (auto origin = origins.rbegin(); origin != origins.rend(); ++origin) {
      ApplyPurgeList(records, *origin, archived.refused);
      ApplyPurgeList(newest, *origin, archived.refused);
    }
    const std::vector<PartitionId> line =
        descent.Trace(archived.partition, /*follows_copies=*/true);
    archived.family = line.empty() ? PartitionId{} : line.back();
  }
}

Status AddNewestPurgeList(const cluster::Metadata& metadata, ArchivedRepository& archived) {
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
  ServerRecords records;
  const auto add = [&records](std::string_view key, std::string_view value) {
    records.emplace(key, value);
    return true;
  };
  QUORATE_TRY(meta.ForEachKey(PurgeKeysOf(archived.partition), add));
  QUORATE_TRY(meta.ForEachKey(PurgeListKeysOf(archived.partition), add));
  ApplyPurgeList(records, archived.partition, archived.refused);
  return Ok();
}

Status RecordCopy(const cluster::Metadata& metadata, PartitionId copy, PartitionId source) {
  return CommitPurgeRecords(metadata, {{CopyKeyOf(copy), std::to_string(source.value)}});
}

// The catalog relates the forks. So each family needs links only between those repositories that have no origin now.
Status RecordRestoredFamilies(const cluster::Metadata& metadata,
                              const cluster::RepositoryManager& repositories,
                              const std::vector<ArchivedRepository>& restored) {
  std::map<std::string, PartitionId> without_origin;
  for (const cluster::RepositoryDescription& one : QUORATE_TRY(repositories.List())) {
    if (one.identity.forked_from == PartitionId{}) {
      without_origin.emplace(one.name, one.partition);
    }
  }
  std::map<PartitionId, PartitionId> firsts;  // By the family in the archive.
  ServerRecords records;
  for (const ArchivedRepository& archived : restored) {
    const auto now = without_origin.find(archived.name);
    if (now == without_origin.end() || archived.family == PartitionId{}) {
      continue;
    }
    if (const auto [first, is_new] = firsts.emplace(archived.family, now->second); !is_new) {
      records[CopyKeyOf(now->second)] = std::to_string(first->second.value);
    }
  }
  return CommitPurgeRecords(metadata, records);
}

Result<std::set<PartitionId>> ListForksAndCopies(const cluster::Metadata& metadata,
                                                 PartitionId partition) {
  std::multimap<PartitionId, PartitionId> links;  // In both directions.
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
  QUORATE_TRY(meta.ForEachKey(kCopyKeys, [&links](std::string_view key, std::string_view value) {
    const PartitionId copy = PartitionOfText(key.substr(kCopyKeys.size()));
    links.emplace(copy, PartitionOfText(value));
    links.emplace(PartitionOfText(value), copy);
    return true;
  }));
  std::set<PartitionId> found;
  for (std::vector<PartitionId> left = {partition}; !left.empty();) {
    const PartitionId next = left.back();
    left.pop_back();
    if (next == PartitionId{} || found.contains(next)) {
      continue;
    }
    std::vector<PartitionId> family = metadata.catalog.ListFamily(next);
    family.push_back(next);
    for (const PartitionId member : family) {
      found.insert(member);
      for (auto [link, end] = links.equal_range(member); link != end; ++link) {
        left.push_back(link->second);
      }
    }
  }
  found.erase(partition);
  return found;
}

}  // namespace quorate::archive
