// QuotaGuard refuses the bytes of one upload as soon as they exceed a quota, so that they do not fill the disk first.
// The exact check is that of the commit (txn/usage.h). One thread at a time.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "txn/transaction_manager.h"
#include "txn/usage.h"

namespace quorate::service {

class QuotaGuard {
 public:
  // Returns a txn::QuotaRefusal() unless `bytes`, the size of the upload so far, fit. Blocks; before a refusal also on
  // the repository's group.
  Status Check(txn::TransactionManager& transactions, std::uint64_t bytes);
  // Leaves a small pack to the commit, because it may have no new object.
  Status CheckPack(txn::TransactionManager& transactions, std::uint64_t bytes) {
    constexpr std::uint64_t kSmallBytes = 128 << 10;
    return bytes > kSmallBytes ? Check(transactions, bytes) : Ok();
  }

 private:
  std::optional<txn::Usage> usage_;
};

}  // namespace quorate::service
