// LockCheck watches the LFS lock of one path, which many clients take, read and remove through any node.
//
// A lock is held from when a client learns of it until some client sends its removal. No two locks are held at once,
// and a read returns the lock that was held all the while.
//
// Safe from any thread. Locks are named by their ids.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>

namespace quorate::sim {

class LockCheck {
 public:
  using Complaint = std::optional<std::string>;

  std::optional<std::uint64_t> held() const;
  // `before` is held() of the time when the read began.
  Complaint OnRead(std::optional<std::uint64_t> before, std::optional<std::uint64_t> found);
  Complaint OnAcknowledged(std::uint64_t id) { return OnRead(std::nullopt, id); }
  // Before the removal is sent, whatever becomes of it.
  void OnRemoving(std::uint64_t id);
  // Like RegisterCheck::Forget().
  void Forget();

 private:
  mutable std::mutex mutex_;  // Guards what follows.
  std::optional<std::uint64_t> held_;
  std::set<std::uint64_t> removing_;
};

}  // namespace quorate::sim
