#include "service/quota_guard.h"

#include "txn/blocking.h"

namespace quorate::service {

Status QuotaGuard::Check(txn::TransactionManager& transactions, std::uint64_t bytes) {
  if (!usage_) {
    usage_ = QUORATE_TRY(transactions.FindUsage());
  }
  if (usage_->CheckFits(bytes)) {
    return Ok();
  }
  // This replica may lack a correction, or the quota may have been raised meanwhile.
  QUORATE_TRY(txn::AwaitSnapshot(transactions));
  usage_ = QUORATE_TRY(transactions.FindUsage());
  return usage_->CheckFits(bytes);
}

}  // namespace quorate::service
