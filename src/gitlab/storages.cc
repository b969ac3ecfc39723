#include "gitlab/storages.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "access/records.h"
#include "base/bytes.h"
#include "cluster/common/versions.h"
#include "gitlab/names.h"
#include "txn/blocking.h"

namespace quorate::gitlab {
namespace {

// A random UUID. GitLab moves a project without copying it if two storages have the same id.
std::string NewFilesystemId(env::Random& random) {
  const std::uint64_t high = random.Next();
  const std::uint64_t low = random.Next();
  return fmt::format("{:08x}-{:04x}-4{:03x}-8{:03x}-{:012x}", high >> 32U, high >> 16U & 0xffffU,
                     high & 0xfffU, low >> 52U, low & 0xffff'ffff'ffffU);
}

Status CheckPrefixIsUnused(const cluster::Node& node, const std::string& storage) {
  const std::string prefix = PrefixOf(storage);
  for (const cluster::RepositoryDescription& repository : QUORATE_TRY(node.ListRepositories())) {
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

Status EnsureStorage(cluster::Node& node, env::Random& random, const std::string& storage) {
  const std::string key =
      access::Key{.kind = access::Key::Kind::kStorage, .first = storage}.Encode();
  const auto exists = [&]() -> Result<bool> {
    return QUORATE_TRY(QUORATE_TRY(txn::AwaitSnapshot(node.meta())).FindKey(key)).has_value();
  };
  const auto create = [&]() -> Status {
    QUORATE_TRY(CheckPrefixIsUnused(node, storage));
    QUORATE_TRY(node.RequireVersion(cluster::kVersionOfStorages));
    txn::TransactionOptions options;
    options.actor = "gitlab:";
    txn::Transaction transaction = QUORATE_TRY(node.meta().Begin(std::move(options)));
    QUORATE_TRY(transaction.StageKey(key, std::optional<std::string>(), NewFilesystemId(random)));
    // After a conflict the entry of the faster call may not be applied yet.
    const auto committed = txn::AwaitCommit(node.meta(), std::move(transaction));
    return committed ? Ok() : Error(Code::kUnavailable, committed.error().message());
  };
  if (QUORATE_TRY(exists())) {
    return Ok();
  }
  // Another call may be faster, and may even create a repository before the check.
  Status created = create();
  if (QUORATE_TRY(exists())) {
    node.ShareAccess();  // No node may show the first repository to everybody.
    return Ok();
  }
  return created;
}

}  // namespace quorate::gitlab
