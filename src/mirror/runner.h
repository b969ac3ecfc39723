// Runner runs mirrors on this node, and enters their results in the board. A mirror runs or waits at most once at a time,
// which bounds the queue. Safe from any thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <stop_token>
#include <utility>

#include "base/mutex.h"
#include "changefeed/receiver_queues.h"
#include "env/strand.h"
#include "mirror/calls.h"
#include "mirror/host_rule.h"
#include "mirror/status.h"
#include "service/services.h"

namespace quorate::mirror {

class Runner {
 public:
  static constexpr std::size_t kRunsMax = 12;

  // `services` is used until AwaitRuns(). The others outlive it.
  Runner(HostOptions hosts, const service::Services& services, env::StrandPool& pool,
         StatusBoard& board)
      : hosts_(std::move(hosts)),
        services_(services),
        node_(services.deps.node),
        pool_(pool),
        board_(board) {}

  // Ignores the order if the mirror runs already, is unknown here, or is halted. Does not block.
  void Start(const Order& order);
  std::set<std::uint64_t> Running() const;
  // Ends the runs of mirrors that were removed or changed.
  void CancelOutdated();
  // Later orders are ignored.
  void CancelAll();
  void AwaitRuns();

 private:
  struct Active {
    PartitionId repository;
    access::Mirror mirror;
    std::stop_source cancel{};
  };

  void StartWaiting() QUORATE_REQUIRES(mutex_);
  void Execute(const Order& order, const access::Mirror& mirror, const std::stop_token& cancelled);
  Status StoreStop(const Order& order, const access::Mirror& mirror, const Outcome& outcome);
  void Report(const Order& order, const access::Mirror& mirror, const RunStatus& before,
              const RunStatus& after);

  const HostOptions hosts_;
  const service::Services& services_;
  cluster::Node& node_;
  env::StrandPool& pool_;
  StatusBoard& board_;

  mutable Mutex mutex_;
  bool stopping_ QUORATE_GUARDED_BY(mutex_) = false;
  std::map<std::uint64_t, Active> active_ QUORATE_GUARDED_BY(mutex_);
  changefeed::ReceiverQueues queues_ QUORATE_GUARDED_BY(mutex_){
      {.total = kRunsMax, .per_receiver = 4}};
};

}  // namespace quorate::mirror
