// Webhooks tells other programs of pushes, and runs the scripts for `post-receive`.
//
// It delivers the changes of a repository in their order: one request for each reference, or one run of the
// script. Each change arrives at least once. A target that fails delays only itself: the history of the repository
// keeps the changes, and the next attempt comes later and later.
//
// The webhook of a deleted user is paused (access/ownership.h). It keeps its positions, and catches up after an adoption.
//
// The stored state has the position within a push, so the next attempt or leader continues at the reference that failed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "changefeed/follow_loop.h"
#include "cluster/node.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/strand.h"
#include "hooks/default_branch.h"
#include "hooks/event_sender.h"
#include "hooks/scripts.h"
#include "hooks/target_index.h"
#include "hooks/webhook_proxy.h"
#include "hooks/webhook_state.h"
#include "txn/changes.h"

namespace quorate::hooks {

struct WebhooksOptions {
  std::string url;  // Of this server, for the links in events; without a final slash.
  AllowedHosts allowed;
  WebhookProxy proxy{};
};

class Webhooks final : public changefeed::Follower {
 public:
  // For the pool. Most of these threads wait for receivers, or are the reserve that silent receivers cannot take.
  static constexpr int kThreads = 64;

  // All outlive it.
  struct Deps {
    cluster::Node& node;
    Scripts& scripts;
    env::StrandPool& pool;  // May block. Of its own: targets may be slow.
    const env::Clock& clock;
    env::Logger& logger;
    env::Metrics& metrics;
    SendDelivery send = Send;
  };
  Webhooks(WebhooksOptions options, const Deps& deps)
      : options_(std::move(options)),
        deps_(deps),
        sender_(options_.allowed, deps.clock, deps.metrics, deps.send),
        loop_(*this,
              {.metadata = deps.node.metadata(),
               .repositories = deps.node.repositories(),
               .tasks = deps.node.TasksOn(deps.pool),
               .name = "follow_webhooks"},
              {.total = kThreads - 1, .per_receiver = 8}) {}

  void Start() { loop_.Start(); }
  // Ends deliveries under way. Blocks. The destructor calls it.
  void Stop() { loop_.Stop(); }

 private:
  // One call of Follow(): a target and a repository.
  struct Task;
  // What a task leaves for the next one. It counts only while the stored state is `written`.
  struct Memo {
    PartitionId partition;
    std::int64_t created_unix_micros = 0;  // Of the target.
    WebhookState written;
    std::optional<DefaultBranch> branch;
    std::int64_t expires_unix = 0;
  };

  bool Prepare() override;
  bool StoresProgressInRepository() const override { return true; }
  std::vector<std::string> NamesFor(const std::string& repository) const override;
  std::set<std::string> ListResumed() const override { return resumed_; }
  std::string ReceiverOf(const std::string& name) const override;
  Result<changefeed::FollowProgress> Follow(const std::string& repository,
                                            const std::string& name) override;
  Result<std::optional<std::int64_t>> FindDue(const cluster::StoredRepository& repository,
                                              const std::string& name) override;

  std::shared_ptr<const TargetIndex> CurrentTargets();
  Status Deliver(Task& task, const std::vector<txn::CommittedChange>& changes);
  Status RunScript(Task& task, const txn::CommittedChange& change);
  Result<bool> SendChange(Task& task, const txn::CommittedChange& change);
  Status SkipIfRefused(Task& task, Lsn change, Status sent);
  void NoteFailure(Task& task, const Error& error);
  Status Store(const Task& task);
  Status StoreAfterCommand(const Task& task, WebhookState& written);
  void Recall(Task& task);
  std::int64_t Now() const { return deps_.node.wall_clock().NowSeconds(); }

  const WebhooksOptions options_;
  const Deps deps_;
  EventSender sender_;
  // Of this round.
  std::shared_ptr<const TargetIndex> targets_;
  std::set<std::string> resumed_;
  Mutex mutex_;
  std::shared_ptr<const TargetIndex> newest_targets_ QUORATE_GUARDED_BY(mutex_);
  // By repository and target.
  std::map<std::pair<std::string, std::string>, Memo> memos_ QUORATE_GUARDED_BY(mutex_);
  changefeed::FollowLoop loop_;  // Last: its tasks use the others.
};

}  // namespace quorate::hooks
