// PackOrders asks other nodes to take the packs and LFS files of one transaction.
//
// An order carries the first bytes of the files, so a pack of up to 2 MiB costs one round trip. The
// other node reads the rest with a Transfer. The name of the call states the kind of its files, so a
// transaction with both kinds makes two orders, which travel at the same time.
//
// Safe from any thread; only WithHeads() blocks. It may be destroyed while calls are open.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/transfer/transfer_windows.h"
#include "objects/pack_installer.h"
#include "peer/links.h"

namespace quorate::objects {
class ObjectStore;
}  // namespace quorate::objects

namespace quorate::cluster {

class PackOrders {
 public:
  static constexpr std::chrono::minutes kTimeout{30};

  // `links` must outlive the calls. REQUIRES: `packs` is not empty.
  PackOrders(peer::Links& links, PartitionId partition,
             const std::vector<objects::PackRecord>& packs);

  // Returns the encoded orders with the first bytes of their files, for SendFilled().
  std::vector<std::string> WithHeads(const objects::ObjectStore& store) const;

  // `done` gets Ok once all files are durable on `node`. It runs when every order has its answer.
  void Send(NodeId node, Callback<Result<std::string>> done) const;
  // Works like Send(), but sends the result of WithHeads(). It omits the heads if `node` has many
  // such orders to answer.
  void SendFilled(NodeId node, const std::vector<std::string>& filled, TransferWindows& windows,
                  Callback<Result<std::string>> done) const;

 private:
  struct Order {
    objects::PackKind kind;
    // The order without the first bytes of its files.
    internal::PackOrder call{};
  };

  void SendOn(peer::Channel channel, NodeId node, const Order& order, std::string request,
              Callback<Result<std::string>> done) const;

  peer::Links& links_;
  std::chrono::seconds timeout_ = kTimeout;  // The orders share one link.
  std::vector<Order> orders_;
};

}  // namespace quorate::cluster
