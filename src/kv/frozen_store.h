// FrozenStore is another store as it was at one moment, for code that reads through several calls. It refuses writes.
#pragma once

#include <memory>

#include "kv/store.h"

namespace quorate::kv {

class FrozenStore final : public Store {
 public:
  // `store` outlives it.
  explicit FrozenStore(const Store& store) : snapshot_(store.TakeSnapshot()) {}

  Result<std::optional<std::string>> Get(Family family, std::string_view key) const override {
    return snapshot_->Get(family, key);
  }
  std::unique_ptr<Iterator> NewIterator(Family family, std::string_view lower,
                                        std::string_view upper) const override {
    return snapshot_->NewIterator(family, lower, upper);
  }
  std::shared_ptr<const Snapshot> TakeSnapshot() const override { return snapshot_; }
  Status Write(WriteBatch /*batch*/, WriteOptions /*options*/) override {
    return Error(Code::kInternal, "a snapshot cannot be written");
  }

 private:
  const std::shared_ptr<const Snapshot> snapshot_;
};

}  // namespace quorate::kv
