// DeliveryWindow decides how many committed entries the state machine may receive. The state
// machine holds them in memory until it has applied them, and it may be slower than the group
// commits.
//
// Further committed entries stay in the log, and this class knows only their position. A value type
// without a thread of its own.
#pragma once

#include <cstddef>
#include <deque>

#include "base/ids.h"

namespace quorate::raft::internal {

class DeliveryWindow {
 public:
  // A replica that does not lead gathers committed entries until there are so many, because a batch
  // costs a fraction of what its entries cost one by one.
  struct GatherLimits {
    std::size_t entries = 0;
    std::size_t bytes = 0;
  };

  // `bytes_max` bounds the delivered, unapplied entries. One entry always fits.
  explicit DeliveryWindow(std::size_t bytes_max, GatherLimits gather = {0, 0})
      : bytes_max_(bytes_max), gather_(gather) {}

  // To begin with: everything up to `applied` is applied, and no more is known.
  void Reset(Lsn applied);

  // The engine has handed out all up to `lsn`.
  void Committed(Lsn lsn);

  // Whether the machine may have the next entry, delivered().Next(), which has `data_bytes`. If so
  // it counts as delivered.
  bool Take(std::size_t data_bytes);

  // Returns the bytes of data that were applied since the last call. REQUIRES: lsn <= delivered().
  std::size_t Applied(Lsn lsn);

  // An entry with `data_bytes` was committed and stays in the log for now.
  void HoldBack(std::size_t data_bytes) { held_back_bytes_ += data_bytes; }
  // Entries up to `lsn` do not wait until enough are gathered.
  void DeliverUpTo(Lsn lsn);
  // Whether a replica that does not lead should wait for more entries.
  bool gathers() const;

  Lsn committed() const { return committed_; }
  Lsn delivered() const { return delivered_; }
  // Entries wait, in (delivered(), committed()].
  bool holds_back() const { return delivered_ < committed_; }
  std::size_t unapplied_bytes() const { return unapplied_bytes_; }
  // Returns the number of data bytes that fit, or 0 if the next entry is known not to fit.
  std::size_t space() const;

 private:
  bool Fits(std::size_t data_bytes) const;

  const std::size_t bytes_max_;
  const GatherLimits gather_;
  Lsn committed_;
  Lsn delivered_;
  std::deque<std::size_t> unapplied_;  // Data bytes of each, up to delivered_.
  std::size_t unapplied_bytes_ = 0;    // Theirs, with overhead.
  std::size_t refused_bytes_ = 0;      // Data of the next one, if it was refused.
  std::size_t held_back_bytes_ = 0;    // Data of those held back, or more.
  Lsn deliver_upto_;
};

}  // namespace quorate::raft::internal
