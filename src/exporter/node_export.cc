#include "exporter/node_export.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "exporter/in_parallel.h"
#include "exporter/replica_export.h"
#include "exporter/stored_names.h"

namespace quorate::exporter {

Status ExportNode(const StoppedData& data, const std::string& only, Destination& destination,
                  const ExportEnv& env) {
  constexpr std::size_t kNamesAtOnce = 1000;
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
    return ExportReplica(batch[i], data, names, destination, env);
  };
  const Status listed = names.ForEach([&](NamedPartition named) {
    if (end && is_wanted(named)) {
      batch.push_back(std::move(named));
    }
    if (batch.size() == kNamesAtOnce) {
      end = InParallel(batch.size(), export_one);
      batch.clear();
    }
  });
  QUORATE_TRY(end ? InParallel(batch.size(), export_one) : end);
  return counted ? listed : Ok();  // A failing disk may have delivered the catalog only once.
}

}  // namespace quorate::exporter
