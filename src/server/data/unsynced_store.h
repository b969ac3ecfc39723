// UnsyncedStore is a store that ignores the requests for syncs, for a node that never starts again.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kv/store.h"

namespace quorate::server {

class UnsyncedStore final : public kv::Store {
 public:
  // `store` outlives it.
  explicit UnsyncedStore(kv::Store& store) : store_(store) {}

  Result<std::optional<std::string>> Get(kv::Family family, std::string_view key) const override {
    return store_.Get(family, key);
  }
  std::unique_ptr<kv::Iterator> NewIterator(kv::Family family, std::string_view lower,
                                            std::string_view upper) const override {
    return store_.NewIterator(family, lower, upper);
  }
  std::shared_ptr<const kv::Snapshot> TakeSnapshot() const override {
    return store_.TakeSnapshot();
  }
  Status Write(kv::WriteBatch batch, kv::WriteOptions /*options*/) override {
    return store_.Write(std::move(batch), {.sync = false});
  }

 private:
  kv::Store& store_;
};

}  // namespace quorate::server
