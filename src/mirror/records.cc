#include "mirror/records.h"

#include <algorithm>
#include <optional>
#include <string>

#include "cluster/meta/catalog.h"
#include "mirror/definition.h"

namespace quorate::mirror {
namespace {

Error MirrorIsGone() {
  return {Code::kNotFound, "the mirror was removed"};
}

}  // namespace

Status EditMirrors(const cluster::Catalog& catalog, access::AccessChanges& changes,
                   PartitionId repository,
                   const std::function<Status(std::vector<access::Mirror>&)>& edit) {
  return changes.Run([&](txn::Transaction& transaction) -> Status {
    const std::string name = catalog.FindName(repository).value_or("");
    QUORATE_TRY(cluster::DeclareNameRead(transaction, repository, name));
    const std::string key = access::KeyOfMirrors(name).Encode();
    const std::optional<std::string> stored = QUORATE_TRY(transaction.FindKey(key));
    std::vector<access::Mirror> mirrors = QUORATE_TRY(access::DecodeMirrors(stored.value_or("")));
    QUORATE_TRY(edit(mirrors));
    return transaction.StageKey(
        key, std::nullopt, mirrors.empty() ? std::nullopt : std::optional(access::Encode(mirrors)));
  });
}

Status EditMirror(const cluster::Catalog& catalog, access::AccessChanges& changes,
                  PartitionId repository, std::uint64_t id,
                  const std::function<void(access::Mirror&)>& edit) {
  return EditMirrors(catalog, changes, repository,
                     [&](std::vector<access::Mirror>& mirrors) -> Status {
                       const auto found = std::ranges::find(mirrors, id, &access::Mirror::id);
                       if (found == mirrors.end()) {
                         return MirrorIsGone();
                       }
                       edit(*found);
                       return Ok();
                     });
}

Result<access::Mirror> FindMirror(const cluster::Metadata& metadata, PartitionId repository,
                                  std::uint64_t id) {
  const auto mirrors =
      metadata.access.MirrorsOf(metadata.catalog.FindName(repository).value_or(""));
  const auto found = std::ranges::find(*mirrors, id, &access::Mirror::id);
  if (found == mirrors->end()) {
    return MirrorIsGone();
  }
  return *found;
}

bool IsInForce(const cluster::Metadata& metadata, PartitionId repository,
               const access::Mirror& mirror) {
  const Result<access::Mirror> stored = FindMirror(metadata, repository, mirror.id);
  return stored && !stored->paused && HasSameSettings(*stored, mirror);
}

}  // namespace quorate::mirror
