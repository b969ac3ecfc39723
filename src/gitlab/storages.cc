#include "gitlab/storages.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>

#include "access/records.h"
#include "gitlab/names.h"
#include "txn/run_transaction.h"

namespace quorate::gitlab {
namespace {

// A random UUID. GitLab moves a project without copying it if two storages have the same id.
std::string NewFilesystemId(env::Random& random) {
  const std::uint64_t high = random.Next();
  const std::uint64_t low = random.Next();
  return fmt::format("{:08x}-{:04x}-4{:03x}-8{:03x}-{:012x}", high >> 32U, high >> 16U & 0xffffU,
                     high & 0xfffU, low >> 52U, low & 0xffff'ffff'ffffU);
}

Status CheckPrefixIsUnused(const cluster::RepositoryManager& repositories,
                           const std::string& storage) {
  const std::string prefix = PrefixOf(storage);
  for (const cluster::RepositoryDescription& repository : QUORATE_TRY(repositories.List())) {
    if (repository.name.starts_with(prefix)) {
      return Error(Code::kConflict,
                   fmt::format("the storage {} needs all names below {}, but the repository {} "
                               "exists; give the storage another name",
                               storage, prefix, repository.name));
    }
  }
  return Ok();
}

}  // namespace

Status EnsureStorage(const cluster::Metadata& metadata, cluster::RepositoryManager& repositories,
                     env::Random& random, const std::string& storage) {
  const std::string key =
      access::Key{.kind = access::Key::Kind::kStorage, .first = storage}.Encode();
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    if (QUORATE_TRY(transaction.FindKey(key))) {
      return transaction.Abort();
    }
    if (Status unused = CheckPrefixIsUnused(repositories, storage); !unused) {
      // Another call may have created the storage and a repository since the snapshot.
      return metadata.access.IsInStorage(PrefixOf(storage) + "any") ? transaction.Abort() : unused;
    }
    return transaction.StageKey(key, std::nullopt, NewFilesystemId(random));
  };
  const Status created =
      txn::StatusOf(txn::RunTransaction(metadata.meta, {.actor = "gitlab:"}, stage));
  if (!created &&
      created.error().code() == Code::kOutcomeUnknown) {  // The call itself has done nothing yet.
    return Error(Code::kUnavailable, created.error().message());
  }
  QUORATE_TRY(created);
  metadata.ShareAccess();  // No node may show the first repository to everybody.
  return Ok();
}

}  // namespace quorate::gitlab
