// RegisterCheck watches one value that many clients change and read through any node of a cluster.
//
// Each write replaces a value that its client has read, on condition that it is still there. So the
// values form a chain: "<place> <writer's token>", and each place belongs to one write.
//
//   an acknowledged write is never lost      nobody else gets its place, and no later read ends before it
//   reads are linearizable                   a read returns at least what was known when it began
//   a refused write has no effect            its value is never read
//   a write is applied once                  a repeat would find its own value, and be refused
//
// Safe from any thread. All functions return what is wrong, or nothing.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

namespace quorate::sim {

class RegisterCheck {
 public:
  using Complaint = std::optional<std::string>;

  // A read that begins now must return this place at least.
  std::uint64_t floor() const;
  // `value`: as it was read; nothing if the register was never written.
  Complaint OnRead(std::uint64_t floor, const std::optional<std::string>& value);

  // The value that a write puts in place of `before`.
  std::string Next(const std::optional<std::string>& before);
  Complaint OnAcknowledged(const std::string& value);
  // Nothing was done.
  Complaint OnRefused(const std::string& value);

  // After a loss that the fault model allows: the chain begins again at the next value that is read.
  // REQUIRES: no read or write is under way.
  void Forget();

 private:
  Complaint Settle(const std::string& value);

  mutable std::mutex mutex_;  // Guards what follows.
  std::uint64_t last_token_ = 0;
  std::uint64_t floor_ = 0;
  std::map<std::uint64_t, std::string> values_;  // By place: what was acknowledged or read.
  std::set<std::string> refused_;
};

}  // namespace quorate::sim
