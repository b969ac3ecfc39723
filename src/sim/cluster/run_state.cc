#include "sim/cluster/run_state.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

void SimulatedRepository::CheckAgain() {
  for (RegisterCheck& key : keys) {
    key.Forget();
  }
  branch.Forget();
  lock.Forget();
  const std::lock_guard guard(mutex);
  uploaded.clear();
  unchecked = false;
}

RunState::Nodes RunState::nodes() const {
  const std::lock_guard lock(mutex_);
  return nodes_;
}

RunState::Nodes RunState::read_replicas() const {
  const std::lock_guard lock(mutex_);
  return read_replicas_;
}

RunState::Nodes RunState::all_nodes() const {
  const std::lock_guard lock(mutex_);
  Nodes all = nodes_;
  all.insert(all.end(), read_replicas_.begin(), read_replicas_.end());
  return all;
}

void RunState::AddReadReplica(std::shared_ptr<SimulatedNode> node) {
  const std::lock_guard lock(mutex_);
  read_replicas_.push_back(std::move(node));
}

void RunState::Add(std::shared_ptr<SimulatedNode> node) {
  const std::lock_guard lock(mutex_);
  nodes_.push_back(std::move(node));
}

void RunState::Remove(const SimulatedNode& node) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(nodes_, &node, &std::shared_ptr<SimulatedNode>::get);
  removed_.push_back(*found);
  nodes_.erase(found);
}

std::vector<std::shared_ptr<SimulatedRepository>> RunState::repositories() const {
  const std::lock_guard lock(mutex_);
  return repositories_;
}

void RunState::Add(std::shared_ptr<SimulatedRepository> repository) {
  const std::lock_guard lock(mutex_);
  repositories_.push_back(std::move(repository));
}

std::shared_ptr<SimulatedRepository> RunState::Choose(Prng& prng) const {
  const auto all = repositories();
  return all.empty() ? nullptr : all[prng.Below(all.size())];
}

void RunState::Rouse(int requests) {
  const std::lock_guard lock(mutex_);
  requests_ = requests;
  roused_.notify_all();
}

void RunState::Rest(std::chrono::milliseconds time) {
  std::unique_lock lock(mutex_);
  if (roused_.wait_for(lock, time, [this] { return requests_ > 0; })) {
    --requests_;
  }
}

void RunState::Fail(const std::string& what) {
  const std::lock_guard lock(mutex_);
  if (!failure_) {
    failure_ = what;
  }
}

std::optional<std::string> RunState::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

}  // namespace quorate::sim
