// TransferWindows decides how many bytes the transfers of one node may have asked for and not yet read.
//
// The transfers from one other node share a window. It follows the time that answers take, so that it
// fills the link and keeps the queue before the link short. docs/decisions/0050-one-transfer-with-a-window.md.
//
// Safe from any thread; nothing blocks. A shared_ptr owns it, and what it returns keeps it alive.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>

#include "base/ids.h"
#include "base/mutex.h"
#include "env/clock.h"
#include "env/metrics.h"

namespace quorate::cluster {

class TransferWindows : public std::enable_shared_from_this<TransferWindows> {
 public:
  static constexpr std::uint64_t kPieceBytes = 256 << 10;
  static constexpr std::uint64_t kFirstWindowBytes = 4 << 20;
  // Half of the answers that a connection can queue.
  static constexpr std::uint64_t kWindowBytesMax = 16 << 20;
  static constexpr std::uint64_t kNodeBytesMax = 64 << 20;
  // The limit on the bytes in unanswered orders to each other node.
  static constexpr std::uint64_t kOrderBytesMax = 8 << 20;

  // A Slot reserves space for one piece: in the window until Arrive(), and in memory until the slot
  // is destroyed.
  class Slot;
  using Hold = std::shared_ptr<const void>;

  // `clock` and `metrics` must outlive this object.
  TransferWindows(const env::Clock& clock, env::Metrics& metrics);

  // Registers a transfer from `node` for as long as the result lives. After the last transfer, the
  // window is forgotten.
  Hold Join(NodeId node);

  // Reserves a slot. `before` is the size of the transfer's slots that it reads earlier. Returns
  // null if the transfer must read those first. A transfer without slots always gets one, so no
  // transfer waits for another.
  std::shared_ptr<Slot> Reserve(NodeId node, std::uint64_t bytes, std::uint64_t before);

  // Reserves the bytes that travel with an order, until its answer arrives. Returns null if the
  // order must go without them.
  Hold ReserveForOrder(NodeId node, std::uint64_t bytes);

 private:
  struct Link {
    std::uint64_t transfers = 0;
    std::uint64_t in_flight = 0;
    std::uint64_t window = kFirstWindowBytes;
    // The latency of an answer without queueing.
    std::chrono::nanoseconds base = std::chrono::nanoseconds::max();

    bool Admits(std::uint64_t bytes, std::uint64_t before) const;
    void Adapt(std::uint64_t bytes, std::uint64_t queued, std::chrono::nanoseconds took);
  };

  void ForgetIfIdle(NodeId node) QUORATE_REQUIRES(mutex_);

  const env::Clock& clock_;
  env::Gauge& reserved_gauge_;

  Mutex mutex_;
  std::map<NodeId, Link> links_ QUORATE_GUARDED_BY(mutex_);
  std::map<NodeId, std::uint64_t> ordered_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t reserved_ QUORATE_GUARDED_BY(mutex_) = 0;
};

class TransferWindows::Slot {
 public:
  ~Slot();

  Slot(const Slot&) = delete;
  Slot& operator=(const Slot&) = delete;

  std::uint64_t bytes() const { return bytes_; }
  // Returns the bytes that were in flight on the link when the slot was reserved, including its
  // own.
  std::uint64_t queued() const { return queued_; }
  // Notes that the call has ended and has returned `received` bytes.
  void Arrive(std::uint64_t received);

 private:
  friend class TransferWindows;

  Slot(std::shared_ptr<TransferWindows> windows, NodeId node, std::uint64_t bytes,
       std::uint64_t queued);

  const std::shared_ptr<TransferWindows> windows_;
  const NodeId node_;
  const std::uint64_t bytes_;
  const std::uint64_t queued_;
  const std::chrono::nanoseconds asked_at_;
  bool arrived_ = false;
};

}  // namespace quorate::cluster
