#include "cluster/transfer/pack_orders.h"

#include <utility>

#include "cluster/rpc/proto_calls.h"
#include "cluster/transfer/pack_parts.h"
#include "txn/peers.h"

namespace quorate::cluster {

PackOrders::PackOrders(peer::Links& links, PartitionId partition,
                       const std::vector<objects::PackRecord>& packs)
    : links_(links), is_lfs_(!packs.empty() && packs.front().kind == objects::PackKind::kLfsFile) {
  order_.packs.partition = partition;
  for (const objects::PackRecord& pack : packs) {
    order_.packs.digests.emplace_back(pack.digest.view());
    AppendParts({.digest = pack.digest, .kind = pack.kind}, pack.size, order_.files);
    timeout_ += txn::TimeForBytes(pack.size);
  }
}

void PackOrders::Send(NodeId node, Callback<Result<std::string>> done) const {
  SendOn(peer::Channel::kCalls, node, EncodeFields(order_), std::move(done));
}

// On kCalls, forwarded commits would wait behind the heads.
void PackOrders::SendFilled(NodeId node, const internal::PackOrder& filled,
                            TransferWindows& windows, Callback<Result<std::string>> done) const {
  std::string request = EncodeFields(filled);
  TransferWindows::Hold hold = request.size() <= peer::BytesMax(peer::Channel::kBulk)
                                   ? windows.ReserveForOrder(node, request.size())
                                   : nullptr;
  if (hold == nullptr) {
    Send(node, std::move(done));
    return;
  }
  SendOn(peer::Channel::kBulk, node, std::move(request),
         [hold = std::move(hold), done = std::move(done)](Result<std::string> taken) mutable {
           hold.reset();
           std::move(done)(std::move(taken));
         });
}

void PackOrders::SendOn(peer::Channel channel, NodeId node, std::string request,
                        Callback<Result<std::string>> done) const {
  auto answered = [&links = links_, node, timeout = timeout_, packs = order_.packs,
                   former = is_lfs_ ? internal::kTakeLfsFiles : internal::kTakePacks,
                   done = std::move(done)](Result<std::string> taken) mutable {
    if (internal::IsUnknownCall(taken)) {
      links.Call(node, peer::Channel::kCalls, std::string(former), EncodeFields(packs), timeout,
                 std::move(done));
    } else {
      std::move(done)(std::move(taken));
    }
  };
  links_.Call(node, channel,
              std::string(is_lfs_ ? internal::kOrderLfsFiles : internal::kOrderPacks),
              std::move(request), timeout_, std::move(answered));
}

}  // namespace quorate::cluster
