#include "changefeed/receiver_queues.h"

#include <utility>

namespace quorate::changefeed {
namespace {

// Beyond so many receivers, the failure of an idle one is forgotten. That bounds the memory for removed ones.
constexpr std::size_t kRememberedMax = 10'000;

}  // namespace

void ReceiverQueues::Add(const std::string& receiver, Task task) {
  queues_[receiver].waiting.push_back(std::move(task));
}

bool ReceiverQueues::MayStart(const Queue& queue) const {
  const bool may_use_reserve = queue.running == 0 && !queue.failed;
  return !queue.waiting.empty() && queue.running < (queue.failed ? 1 : limits_.per_receiver) &&
         running_ < (may_use_reserve ? limits_.total : limits_.total / 2);
}

ReceiverQueues::Task ReceiverQueues::Next() {
  auto turn = queues_.upper_bound(last_);
  for (std::size_t i = 0; i < queues_.size(); ++i, ++turn) {
    if (turn == queues_.end()) {
      turn = queues_.begin();
    }
    if (Queue& queue = turn->second; MayStart(queue)) {
      last_ = turn->first;
      ++queue.running;
      ++running_;
      Task task = std::move(queue.waiting.front());
      queue.waiting.pop_front();
      return task;
    }
  }
  return nullptr;
}

void ReceiverQueues::Finish(const std::string& receiver, Contact contact) {
  Queue& queue = queues_.at(receiver);
  --queue.running;
  --running_;
  if (contact != Contact::kNone) {
    queue.failed = contact == Contact::kFailed;
  }
  const bool idle = queue.running == 0 && queue.waiting.empty();
  if (idle && (!queue.failed || queues_.size() > kRememberedMax)) {
    queues_.erase(receiver);
  }
}

}  // namespace quorate::changefeed
