#include "cluster/transfer/transfer_windows.h"

#include <algorithm>
#include <utility>

namespace quorate::cluster {
namespace {

// Smaller pieces count as this much, which bounds the number of open calls.
constexpr std::uint64_t kSlotBytesMin = 16 << 10;
// Covers the jitter of disks and threads.
constexpr std::chrono::milliseconds kToleratedQueueing(100);

}  // namespace

TransferWindows::TransferWindows(const env::Clock& clock, env::Metrics& metrics)
    : clock_(clock),
      reserved_gauge_(metrics.GetGauge(
          "quorate_transfer_reserved_bytes",
          "Bytes that transfers have asked other nodes for, and have not stored yet.", {})) {
}

TransferWindows::Hold TransferWindows::Join(NodeId node) {
  const auto leave = [self = shared_from_this(), node](TransferWindows* windows) {
    const MutexLock lock(windows->mutex_);
    --windows->links_.at(node).transfers;
    windows->ForgetIfIdle(node);
  };
  const MutexLock lock(mutex_);
  ++links_[node].transfers;
  return {this, leave};
}

std::shared_ptr<TransferWindows::Slot> TransferWindows::Reserve(NodeId node, std::uint64_t bytes,
                                                                std::uint64_t before) {
  bytes = std::max(bytes, kSlotBytesMin);
  const MutexLock lock(mutex_);
  Link& link = links_.at(node);
  if (before > 0 && (reserved_ + bytes > kNodeBytesMax || !link.Admits(bytes, before))) {
    return nullptr;
  }
  link.in_flight += bytes;
  reserved_ += bytes;
  reserved_gauge_.Set(static_cast<double>(reserved_));
  return std::shared_ptr<Slot>(new Slot(shared_from_this(), node, bytes, link.in_flight));
}

TransferWindows::Hold TransferWindows::ReserveForOrder(NodeId node, std::uint64_t bytes) {
  const auto release = [self = shared_from_this(), node, bytes](TransferWindows* windows) {
    const MutexLock lock(windows->mutex_);
    windows->ordered_[node] -= bytes;
  };
  const MutexLock lock(mutex_);
  if (ordered_[node] + bytes > kOrderBytesMax) {
    return nullptr;
  }
  ordered_[node] += bytes;
  return {this, release};
}

void TransferWindows::ForgetIfIdle(NodeId node) {
  if (const Link& link = links_.at(node); link.transfers == 0 && link.in_flight == 0) {
    links_.erase(node);
  }
}

// A transfer gets its share, rounded to pieces, even if others fill the window. Beyond that it leaves room for a newcomer.
bool TransferWindows::Link::Admits(std::uint64_t bytes, std::uint64_t before) const {
  if (before + bytes / 2 <= window / transfers) {
    return in_flight + bytes <= kWindowBytesMax;
  }
  return std::max(before, in_flight) + bytes <= std::min(window, kWindowBytesMax / 2);
}

// The link has carried `queued` bytes in `took`. The window moves towards what it carries in the target time.
void TransferWindows::Link::Adapt(std::uint64_t bytes, std::uint64_t queued,
                                  std::chrono::nanoseconds took) {
  using Seconds = std::chrono::duration<double>;
  // If the route gets longer, the window shrinks until the link is almost empty and shows the new base.
  const bool was_empty = queued <= (transfers + 1) * kPieceBytes;
  base = was_empty ? took : std::min(base, took);
  const Seconds target = base + base / 2 + kToleratedQueueing;
  const double factor = target / std::max(Seconds(took), target / 2);  // At most 2.
  const auto fitting = static_cast<std::uint64_t>(static_cast<double>(queued) * factor);
  // One late answer costs only its own bytes.
  window = factor >= 1 ? std::max(window, fitting)
                       : std::clamp(fitting, window - std::min(window, bytes), window);
  window = std::clamp(window, 2 * kPieceBytes, kWindowBytesMax);
}

TransferWindows::Slot::Slot(std::shared_ptr<TransferWindows> windows, NodeId node,
                            std::uint64_t bytes, std::uint64_t queued)
    : windows_(std::move(windows)),
      node_(node),
      bytes_(bytes),
      queued_(queued),
      asked_at_(windows_->clock_.Monotonic()) {
}

TransferWindows::Slot::~Slot() {
  Arrive(0);
  TransferWindows& windows = *windows_;
  const MutexLock lock(windows.mutex_);
  windows.reserved_ -= bytes_;
  windows.reserved_gauge_.Set(static_cast<double>(windows.reserved_));
}

void TransferWindows::Slot::Arrive(std::uint64_t received) {
  if (std::exchange(arrived_, true)) {
    return;
  }
  TransferWindows& windows = *windows_;
  const std::chrono::nanoseconds took = windows.clock_.Monotonic() - asked_at_;
  const MutexLock lock(windows.mutex_);
  Link& link = windows.links_.at(node_);
  link.in_flight -= bytes_;
  if (received == bytes_) {  // A shorter answer does not show the rate.
    link.Adapt(bytes_, queued_, took);
  }
  windows.ForgetIfIdle(node_);
}

}  // namespace quorate::cluster
