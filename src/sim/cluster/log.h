// RunLog gathers what happens in a simulation run, with the logs of all nodes, in the order of time.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <initializer_list>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "env/logger.h"

namespace quorate::sim {

// Safe from any thread. Lines are in the file at once, so they are there if the process aborts.
class RunLog {
 public:
  // REQUIRES: the file can be created.
  explicit RunLog(const std::string& path);
  ~RunLog();

  RunLog(const RunLog&) = delete;
  RunLog& operator=(const RunLog&) = delete;

  // "12.345 who what"
  void Write(std::string_view who, std::string_view what);

  // Whether a change of the group's members is under way, as far as this node has applied it. The
  // group then needs its old members, too. Nothing else tells this from outside.
  bool IsChanging(const std::string& node, std::uint64_t partition) const;
  void SetChanging(const std::string& node, std::uint64_t partition, bool changing);
  // The first report of a fault that the simulation run has not caused.
  std::optional<std::string> surprise() const;
  void NoteSurprise(std::string what);
  // The simulation run has damaged the node's disk, so its replicas may be fenced.
  void ExpectDamage(const std::string& node);
  bool IsDamaged(const std::string& node) const;
  // The simulation run has the node give up a replica, as after a check that found damage.
  void ExpectReplacement(const std::string& node);
  bool MayReplace(const std::string& node) const;
  // Replicas may have different histories, so a witness may need what its leader does not.
  void SetTwoHistories(bool has_two) { has_two_histories_ = has_two; }
  bool has_two_histories() const { return has_two_histories_; }
  // The node has lost its disk.
  void Forget(const std::string& node);
  // How many copies of replicas have begun.
  int copies() const { return copies_; }
  void CountCopy() { ++copies_; }
  // The groups in which the balancer has ordered a move that had not ended at the last call.
  std::set<std::uint64_t> TakeBalanced();
  void NoteBalanced(std::uint64_t partition);
  void NoteMoved(std::uint64_t partition);

 private:
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::FILE* const file_;
  std::atomic<int> copies_{0};
  std::atomic<bool> has_two_histories_{false};
  mutable std::mutex mutex_;  // Guards what follows and the file.
  std::set<std::pair<std::string, std::uint64_t>> changing_;
  std::optional<std::string> surprise_;
  std::set<std::string> damaged_;
  std::set<std::string> replacing_;
  std::set<std::uint64_t> balanced_;
  std::set<std::uint64_t> unmoved_;  // Those of balanced_ whose move has yet to end.
};

// The log of one node.
class NodeLogger final : public env::Logger {
 public:
  // `log` outlives it.
  NodeLogger(RunLog& log, std::string node) : log_(log), node_(std::move(node)) {}
  void Log(env::Severity severity, std::string_view event,
           std::initializer_list<env::LogField> fields) override;
  // The process has died.
  void Mute() { muted_ = true; }

 private:
  RunLog& log_;
  const std::string node_;
  std::atomic<bool> muted_{false};
};

}  // namespace quorate::sim
