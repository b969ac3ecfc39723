#include "exporter/node_export.h"

#include <fmt/format.h>

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "env/in_parallel.h"
#include "exporter/replica_export.h"
#include "exporter/stored_names.h"
#include "git/repository_name.h"

namespace quorate::exporter {
namespace {

void WarnOfSetAside(const StoppedData& data, Reporter& reporter) {
  for (const StoppedData::SetAside& one : data.set_aside()) {
    const auto used = data.FindReplica(PartitionOf(one.replica.storage_id));
    if (!used || used->folder != one.replica.folder) {
      reporter.OnWarning(fmt::format(
          "{} is not exported; see {}, or add --set-aside",
          one.name ? fmt::format("a history of '{}' that a recovery did not choose", *one.name)
                   : "a former replica",
          one.replica.folder));
    }
  }
}

// The catalog names a former replica only if it has the same history.
std::vector<NamedPartition> NameSetAside(const StoppedData& data, const StoredNames& names) {
  std::map<PartitionId, std::string> present;
  for (const StoppedData::SetAside& one : data.set_aside()) {
    present.try_emplace(PartitionOf(one.replica.storage_id));
  }
  // A damaged catalog costs only names.
  static_cast<void>(names.ForEach([&present](const NamedPartition& named) {
    if (present.contains(named.partition)) {
      present[named.partition] = named.name;
    }
  }));
  std::vector<NamedPartition> all;
  all.reserve(data.set_aside().size());
  for (const StoppedData::SetAside& one : data.set_aside()) {
    const PartitionId partition = PartitionOf(one.replica.storage_id);
    const std::string name = one.name.value_or(one.replica.has_records ? present[partition] : "");
    all.push_back(
        {.name = git::CheckRepositoryName(name) ? name : fmt::format("unnamed-{}", partition.value),
         .partition = partition});
  }
  return all;
}

}  // namespace

Status ExportNode(const StoppedData& data, const std::string& only, Destination& destination,
                  const ExportEnv& env) {
  constexpr std::size_t kNamesAtOnce = 1000;
  WarnOfSetAside(data, env.reporter);
  const StoredNames names(data);
  const std::string present = only.empty() ? "" : names.FindPresentName(only);
  const auto is_wanted = [&](const NamedPartition& named) {
    return (only.empty() || named.name == present) && !IsDeleted(named, data);
  };
  std::size_t count = 0;
  const Status counted =
      names.ForEach([&](const NamedPartition& named) { count += is_wanted(named) ? 1U : 0U; });
  if (!counted) {
    env.reporter.OnDamage("the catalog is damaged, so names may be old or missing: " +
                          counted.error().message());
  }
  if (count == 0 && !only.empty()) {
    return Error(Code::kNotFound, "the node knows no repository " + only);
  }
  const NewestNames::List list = [&names](const NewestNames::Visit& visit) {
    return names.ForEach([&](const NamedPartition& named) {
      if (!named.is_nameless) {
        visit(named.partition, {.name = named.name, .lineage = names.EditionOf(named).lineage});
      }
    });
  };
  const bool is_whole = only.empty() && counted && names.IsReliable();
  QUORATE_TRY(destination.UseCatalog(names.version(), is_whole ? list : nullptr));
  env.reporter.OnCount(count);

  Status end;
  std::vector<NamedPartition> batch;
  const auto export_one = [&](std::size_t i) {
    return ExportReplica(batch[i], data.FindReplica(batch[i].partition), names.EditionOf(batch[i]),
                         data, names, destination, env);
  };
  const Status listed = names.ForEach([&](NamedPartition named) {
    if (end && is_wanted(named)) {
      batch.push_back(std::move(named));
    }
    if (batch.size() == kNamesAtOnce) {
      end = env::InParallel(batch.size(), export_one);
      batch.clear();
    }
  });
  QUORATE_TRY(end ? env::InParallel(batch.size(), export_one) : end);
  return counted ? listed : Ok();  // A failing disk may have delivered the catalog only once.
}

Status ExportSetAside(const StoppedData& data, const std::string& only, Destination& destination,
                      const ExportEnv& env) {
  const StoredNames names(data);
  const std::vector<NamedPartition> all = NameSetAside(data, names);
  std::vector<std::size_t> wanted;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (only.empty() || all[i].name == only) {
      wanted.push_back(i);
    }
  }
  if (wanted.empty() && !only.empty()) {
    return Error(Code::kNotFound, "the node has set aside no replica of " + only);
  }
  // No catalog renames or deletes these results.
  const CatalogVersion catalog{.source = "set-aside"};
  QUORATE_TRY(destination.UseCatalog(catalog, nullptr));
  env.reporter.OnCount(wanted.size());
  return env::InParallel(wanted.size(), [&](std::size_t i) {
    const StoppedData::SetAside& one = data.set_aside()[wanted[i]];
    NamedPartition named = all[wanted[i]];
    const std::string place = fmt::format("node-{}/{}", data.node().value, one.place);
    named.name = place + "/" + named.name;
    const Edition edition{.lineage = fmt::format("set-aside/{}/{}", data.cluster(), place),
                          .partition = named.partition,
                          .catalog = catalog};
    return ExportReplica(named, one.replica, edition, data, names, destination, env);
  });
}

}  // namespace quorate::exporter
