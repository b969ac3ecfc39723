#include "txn/internal/large_work.h"

#include <string>
#include <variant>

#include "txn/internal/transaction_state.h"

namespace quorate::txn::internal {

std::size_t EstimateBytes(const Transaction::State& transaction) {
  constexpr std::size_t kItemBytes = 100;
  constexpr std::size_t kItemsReadMax = 10'000;
  const std::size_t items = transaction.refs.size() + transaction.assertions.size() +
                            transaction.keys.size() + transaction.configs.size() +
                            transaction.packs.size() + transaction.reads.size() +
                            transaction.prefix_reads.size();
  std::size_t bytes = items * kItemBytes;
  if (items > kItemsReadMax) {
    return bytes;
  }
  for (const StagedRef& ref : transaction.refs) {
    bytes += ref.update.name.size();
  }
  for (const StagedKey& key : transaction.keys) {
    bytes += key.value ? key.value->size() : 0;
  }
  for (const std::string& option : transaction.options.push_options) {
    bytes += option.size();
  }
  for (const Change& change : transaction.objects) {
    const auto* drop = std::get_if<ObjectDrop>(&change);
    bytes += drop != nullptr ? drop->names.size() : 0;
  }
  return bytes;
}

void LargeWork::Post(std::size_t bytes, env::Task work, env::Task then) {
  bytes_ += bytes;
  env::Task end = [this, bytes, held = hold_(), then = std::move(then)]() mutable {
    std::exchange(then, nullptr)();
    bytes_ -= bytes;
    std::move(held)();
  };
  worker_.Post([&strand = strand_, end = std::move(end), work = std::move(work)]() mutable {
    std::exchange(work, nullptr)();
    strand.Post(std::move(end));
  });
}

void LargeWork::Destroy(std::unique_ptr<Transaction::State> transaction, env::Task then) {
  const std::size_t bytes = transaction == nullptr ? 0 : EstimateBytes(*transaction);
  if (IsLarge(bytes)) {
    Post(
        bytes, [transaction = std::move(transaction)]() mutable { transaction.reset(); },
        std::move(then));
  }
}

}  // namespace quorate::txn::internal
