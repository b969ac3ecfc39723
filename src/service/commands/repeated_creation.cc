#include "service/commands/repeated_creation.h"

#include <fmt/format.h>

#include "service/push/transaction_name.h"
#include "txn/blocking.h"

namespace quorate::service {

Result<cluster::RepositoryCreation> CreationBy(const RequestContext& context) {
  const std::string& named = context.named_transaction;
  return cluster::RepositoryCreation{
      .transaction = named.empty() ? "" : QUORATE_TRY(ParseTransactionId(named))};
}

Result<std::optional<cluster::CatalogRecord>> FindEarlierCreation(const cluster::Metadata& metadata,
                                                                  const RequestContext& context,
                                                                  const std::string& name,
                                                                  PartitionId origin) {
  const std::string id = QUORATE_TRY(CreationBy(context)).transaction;
  if (id.empty()) {
    return std::optional<cluster::CatalogRecord>();
  }
  QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
  std::optional<cluster::CatalogRecord> record =
      metadata.catalog.Find(metadata.catalog.Resolve(name).value_or(PartitionId{}));
  if (!record || record->creation.transaction != id || record->identity.forked_from != origin) {
    return std::optional<cluster::CatalogRecord>();
  }
  // An attempt whose node has failed is removed, which frees the name.
  if (record->is_unfinished_fork() || record->state == cluster::CatalogRecord::State::kDeleting) {
    return Error(Code::kUnavailable,
                 fmt::format("an earlier attempt to create {} has not ended; try again", name));
  }
  return record;
}

}  // namespace quorate::service
