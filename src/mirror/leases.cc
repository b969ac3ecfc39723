#include "mirror/leases.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>

#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::mirror {
namespace {

std::string LeasePrefix(std::uint64_t mirror) {
  return fmt::format("mirror/{:016x}/", mirror);
}

std::optional<std::string> StoredLease(const std::string& lease) {
  return lease.empty() ? std::nullopt : std::optional(lease);
}

}  // namespace

Result<RefValues> ReadLeases(const txn::Snapshot& snapshot, std::uint64_t mirror) {
  const std::string prefix = LeasePrefix(mirror);
  RefValues leases;
  QUORATE_TRY(snapshot.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
    leases.emplace(key.substr(prefix.size()), value);
    return true;
  }));
  return leases;
}

Status WriteLeases(cluster::Repository& repository, std::uint64_t mirror, const RefValues& changes,
                   RefValues& leases) {
  constexpr int kLeasesAtOnce = 1000;
  for (auto change = changes.begin(); change != changes.end();) {
    const auto stage = [&](txn::Transaction& transaction) -> Status {
      for (int i = 0; i < kLeasesAtOnce && change != changes.end(); ++i, ++change) {
        const std::string before = std::exchange(leases[change->first], change->second);
        QUORATE_TRY(transaction.StageKey(LeasePrefix(mirror) + change->first,
                                         std::make_optional(StoredLease(before)),
                                         StoredLease(change->second)));
      }
      return Ok();
    };
    // A lost race means that another node runs the mirror.
    QUORATE_TRY(txn::RunTransaction(repository.transactions(), {.repeats_for = {}}, stage));
  }
  return Ok();
}

Status RemoveLeases(cluster::Repository& repository, std::uint64_t mirror) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  RefValues leases = QUORATE_TRY(ReadLeases(snapshot, mirror));
  RefValues removals;
  for (const auto& [name, lease] : leases) {
    removals.emplace(name, "");
  }
  return WriteLeases(repository, mirror, removals, leases);
}

}  // namespace quorate::mirror
