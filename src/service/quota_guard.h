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
  // The same for a pack that is still arriving. It may consist of objects that the repository has, so it passes while it
  // is not much larger than the repository.
  Status CheckPack(txn::TransactionManager& transactions, std::uint64_t bytes);

 private:
  std::optional<txn::Usage> usage_;
};

}  // namespace quorate::service
