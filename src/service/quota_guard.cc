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

Status QuotaGuard::CheckPack(txn::TransactionManager& transactions, std::uint64_t bytes) {
  constexpr std::uint64_t kMarginBytes = 128 << 10;  // The client may compress less well.
  if (bytes <= kMarginBytes) {
    return Ok();
  }
  if (!usage_) {
    usage_ = QUORATE_TRY(transactions.FindUsage());
  }
  return bytes - kMarginBytes <= usage_->bytes + usage_->bytes / 4 ? Ok()
                                                                   : Check(transactions, bytes);
}

}  // namespace quorate::service
