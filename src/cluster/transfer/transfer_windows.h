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
  static constexpr std::uint64_t kOrderBytesMax = 8 << 20;  // For each other node.

  // Room for one piece: in the window until Arrive(), and in memory while it lives.
  class Slot;
  using Hold = std::shared_ptr<const void>;

  // Both outlive it.
  TransferWindows(const env::Clock& clock, env::Metrics& metrics);

  // Counts a transfer from `node`. After the last one, the window is forgotten.
  Hold Join(NodeId node);

  // The transfer has slots of `before` bytes that it reads earlier. Null: it must read those first.
  // Without any it always gets a slot, so no transfer waits for another one.
  std::shared_ptr<Slot> Reserve(NodeId node, std::uint64_t bytes, std::uint64_t before);

  // For bytes that travel with an order, until its answer. Null: the order must go without them.
  Hold ReserveForOrder(NodeId node, std::uint64_t bytes);

 private:
  struct Link {
    std::uint64_t transfers = 0;
    std::uint64_t in_flight = 0;
    std::uint64_t window = kFirstWindowBytes;
    // What an answer takes without a queue.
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
  // The bytes that were in flight on the link when it was reserved, with its own.
  std::uint64_t queued() const { return queued_; }
  // The call has ended with so many bytes.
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
