// A pool of threads and the strands that share it.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "env/strand.h"
#include "env/thread.h"

namespace quorate::env {

struct ThreadPoolOptions {
  std::string name;  // Threads are called NAME-0, NAME-1, ...; at most 12 characters.
  int threads = 1;   // At most.
  Blocking blocking = Blocking::kAllowed;
  std::chrono::milliseconds idle_timeout = std::chrono::seconds(10);
};

// A strand counts as one task for each turn that it takes.
struct PoolLoad {
  int threads = 0;
  int running = 0;
  std::size_t waiting = 0;
  std::uint64_t started = 0;
  std::chrono::nanoseconds waited{};  // By the tasks that have started.
};

// Starts a thread when a task finds none idle, and ends idle threads except the first. If the system
// refuses a thread, the task waits for an existing one. Nothing may depend on the life of a thread,
// as PR_SET_PDEATHSIG or a pointer to thread-local data would.
//
// Post() never refuses or blocks, because a task continues work that the node has accepted. The
// limits on connections, calls and partitions bound the queue.
//
// Stop(), or the destructor, runs the tasks that were posted before it and joins
// the threads. Later tasks are dropped. Destroy strands before the pool.
class ThreadPool final : public StrandPool {
 public:
  explicit ThreadPool(const ThreadPoolOptions& options);
  ~ThreadPool() override;

  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  std::unique_ptr<Strand> NewStrand() override;
  void Post(Task task) override;

  PoolLoad load() const;
  void Stop();

 private:
  class Queue;
  class PoolStrand;

  std::shared_ptr<Queue> queue_;
};

}  // namespace quorate::env
