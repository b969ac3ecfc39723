// ReceiverQueues shares a number of threads among receivers, so that silent ones delay no other.
//
// Half of the threads are a reserve. They serve only the first task of a receiver whose last contact did not fail. A
// receiver that failed runs one task at a time. Receivers take turns, and the tasks of each keep their order.
//
// It only decides, and starts no thread. One thread at a time. The caller bounds the number of waiting tasks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <string>

namespace quorate::changefeed {

struct TaskLimits {
  std::size_t total = std::numeric_limits<std::size_t>::max();
  std::size_t per_receiver = std::numeric_limits<std::size_t>::max();
};

// What a task has learned about its receiver.
enum class Contact : std::uint8_t { kNone, kSucceeded, kFailed };

class ReceiverQueues {
 public:
  using Task = std::function<void()>;

  explicit ReceiverQueues(const TaskLimits& limits) : limits_(limits) {}

  void Add(const std::string& receiver, Task task);
  // Returns a task that may run now, or null. It counts as running until Finish().
  Task Next();
  void Finish(const std::string& receiver, Contact contact);

 private:
  struct Queue {
    std::deque<Task> waiting;
    std::size_t running = 0;
    bool failed = false;
  };

  bool MayStart(const Queue& queue) const;

  const TaskLimits limits_;
  std::map<std::string, Queue> queues_;  // Of the receivers that have tasks, or have failed.
  std::string last_;                     // The receiver that had the last turn.
  std::size_t running_ = 0;
};

}  // namespace quorate::changefeed
