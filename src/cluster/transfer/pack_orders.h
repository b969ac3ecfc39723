// PackOrders asks other nodes to take the packs of one transaction.
//
// An order carries the first bytes of the files, so a pack of up to 2 MiB costs one round trip. The
// other node reads the rest with a Transfer.
//
// Safe from any thread; nothing blocks. It may be destroyed while calls are open.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/transfer/transfer_windows.h"
#include "objects/pack_installer.h"
#include "peer/links.h"

namespace quorate::cluster {

class PackOrders {
 public:
  static constexpr std::chrono::minutes kTimeout{30};

  // `links` outlives the calls. The packs are of one kind.
  PackOrders(peer::Links& links, PartitionId partition,
             const std::vector<objects::PackRecord>& packs);

  // Without heads.
  const internal::PackOrder& order() const { return order_; }

  // `done` gets Ok once the packs are durable on `node`.
  void Send(NodeId node, Callback<Result<std::string>> done) const;
  // The same with `filled`, which is order() with heads, unless `node` has many of those to answer.
  void SendFilled(NodeId node, const internal::PackOrder& filled, TransferWindows& windows,
                  Callback<Result<std::string>> done) const;

 private:
  void SendOn(peer::Channel channel, NodeId node, std::string request,
              Callback<Result<std::string>> done) const;

  peer::Links& links_;
  const bool is_lfs_;
  std::chrono::seconds timeout_ = kTimeout;
  internal::PackOrder order_;
};

}  // namespace quorate::cluster
