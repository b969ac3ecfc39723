#include "cluster/transfer/pack_orders.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/mutex.h"
#include "cluster/transfer/pack_parts.h"
#include "txn/peers.h"

namespace quorate::cluster {
namespace {

// Passes on the first failure among the answers of one node, or else success.
class OrderAnswers {
 public:
  OrderAnswers(std::size_t orders, Callback<Result<std::string>> done)
      : awaited_(orders), done_(std::move(done)) {}

  void Add(Result<std::string> answer) {
    MutexLock lock(mutex_);
    if (result_) {
      result_ = std::move(answer);
    }
    if (--awaited_ > 0) {
      return;
    }
    Result<std::string> result = std::move(result_);
    lock.Unlock();
    std::move(done_)(std::move(result));
  }

 private:
  Mutex mutex_;
  std::size_t awaited_ QUORATE_GUARDED_BY(mutex_);
  Result<std::string> result_ QUORATE_GUARDED_BY(mutex_) = std::string();
  Callback<Result<std::string>> done_;  // Only the last answer uses it.
};

}  // namespace

PackOrders::PackOrders(peer::Links& links, PartitionId partition,
                       const std::vector<objects::PackRecord>& packs)
    : links_(links) {
  QUORATE_CHECK(!packs.empty());
  for (const objects::PackRecord& pack : packs) {
    auto order = std::ranges::find(orders_, pack.kind, &Order::kind);
    if (order == orders_.end()) {
      order = orders_.insert(order, Order{.kind = pack.kind});
      order->call.packs.partition = partition;
    }
    order->call.packs.digests.emplace_back(pack.digest.view());
    AppendParts({.digest = pack.digest, .kind = pack.kind}, pack.size, order->call.files);
    timeout_ += txn::TimeForBytes(pack.size);
  }
}

std::vector<std::string> PackOrders::WithHeads(const objects::ObjectStore& store) const {
  std::vector<std::string> filled;
  filled.reserve(orders_.size());
  for (const Order& order : orders_) {
    internal::PackOrder call = order.call;
    ReadHeads(store, call.files);
    filled.push_back(EncodeFields(call));
  }
  return filled;
}

void PackOrders::Send(NodeId node, Callback<Result<std::string>> done) const {
  const auto answers = std::make_shared<OrderAnswers>(orders_.size(), std::move(done));
  for (const Order& order : orders_) {
    SendOn(peer::Channel::kCalls, node, order, EncodeFields(order.call),
           [answers](Result<std::string> taken) { answers->Add(std::move(taken)); });
  }
}

// On kCalls, forwarded commits would wait behind the heads.
void PackOrders::SendFilled(NodeId node, const std::vector<std::string>& filled,
                            TransferWindows& windows, Callback<Result<std::string>> done) const {
  const auto answers = std::make_shared<OrderAnswers>(orders_.size(), std::move(done));
  for (std::size_t i = 0; i < orders_.size(); ++i) {
    TransferWindows::Hold hold = filled[i].size() <= peer::BytesMax(peer::Channel::kBulk)
                                     ? windows.ReserveForOrder(node, filled[i].size())
                                     : nullptr;
    const bool has_heads = hold != nullptr;
    SendOn(has_heads ? peer::Channel::kBulk : peer::Channel::kCalls, node, orders_[i],
           has_heads ? filled[i] : EncodeFields(orders_[i].call),
           [hold = std::move(hold), answers](Result<std::string> taken) mutable {
             hold.reset();
             answers->Add(std::move(taken));
           });
  }
}

void PackOrders::SendOn(peer::Channel channel, NodeId node, const Order& order, std::string request,
                        Callback<Result<std::string>> done) const {
  const bool is_lfs = order.kind == objects::PackKind::kLfsFile;
  links_.Call(node, channel, std::string(is_lfs ? internal::kOrderLfsFiles : internal::kOrderPacks),
              std::move(request), timeout_, std::move(done));
}

}  // namespace quorate::cluster
