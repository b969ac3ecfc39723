#include "gitlab/outbox.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "cluster/cluster_admin.h"
#include "env/wait.h"
#include "git/rules/held_refs.h"
#include "gitlab/hooks/hook_runs.h"
#include "gitlab/internal/gitaly.h"
#include "hooks/scripts.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kUntoldPrefix = "gitlab/post-receive/";

std::string KeyOf(const std::string& transaction) {
  return std::string(kUntoldPrefix) + HexEncode(transaction);
}

struct Untold {
  std::string transaction;
  proto::UntoldWrite write;
};

// The oldest first.
Result<std::vector<Untold>> ListUntold(const txn::Snapshot& snapshot) {
  std::vector<Untold> all;
  QUORATE_TRY(
      snapshot.ForEachKey(kUntoldPrefix, [&all](std::string_view key, std::string_view value) {
        all.push_back({HexDecode(key.substr(kUntoldPrefix.size())).value_or(""), {}});
        all.back().write.ParseFromArray(value.data(), static_cast<int>(value.size()));
        return true;
      }));
  std::ranges::stable_sort(all, {}, [](const Untold& untold) { return untold.write.after_lsn(); });
  return all;
}

// From the history, because single commands of a push may have lost. Without changes, none is left.
Result<WriteNotice> NoticeOf(const txn::Snapshot& snapshot, const cluster::Repository& repository,
                             const std::string& transaction, const proto::UntoldWrite& write) {
  WriteNotice notice{.gl_repository = write.gl_repository(),
                     .gl_id = write.gl_id(),
                     .client_context = write.client_context(),
                     .gl_username = write.gl_username(),
                     .gl_protocol = write.gl_protocol(),
                     .gl_project_path = write.gl_project_path(),
                     .has_custom_hooks = write.has_custom_hooks()};
  const auto id_of = [&repository](const std::optional<txn::RefValue>& value) {
    return (value ? value->id : git::ObjectId::Zero(repository.format())).ToHex();
  };
  for (std::optional<Lsn> lsn = Lsn{write.after_lsn()};
       (lsn = QUORATE_TRY(
            snapshot.FindChangeAfter(repository.id(), *lsn, txn::ChangeKinds::kWithoutLfs)));) {
    const std::vector<txn::RefEvent> first =
        QUORATE_TRY(snapshot.EventsFrom(repository.id(), *lsn, 0, 1));
    if (!first.empty() && first.front().transaction_id == transaction) {
      for (const txn::RefEvent& event : QUORATE_TRY(snapshot.EventsFrom(
               repository.id(), *lsn, 0, std::numeric_limits<std::size_t>::max()))) {
        if (!git::IsHeldRef(event.name)) {
          notice.changes +=
              fmt::format("{} {} {}\n", id_of(event.before), id_of(event.after), event.name);
        }
      }
      notice.lsn = *lsn;
      notice.push_options = QUORATE_TRY(snapshot.PushOptionsOf(repository.id(), *lsn));
      break;
    }
  }
  return notice;
}

Status RemoveKeys(cluster::Repository& repository, const std::vector<std::string>& transactions) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    for (const std::string& id : transactions) {
      QUORATE_TRY(transaction.StageKey(KeyOf(id), std::nullopt, std::nullopt));
    }
    return Ok();
  };
  return txn::StatusOf(
      txn::RunTransaction(repository.transactions(), {.awaits_apply = false}, stage));
}

}  // namespace

Outbox::Outbox(const service::ServiceDeps& deps, const GitLabOptions& options, Rails& rails,
               env::StrandPool& pool)
    : deps_(deps),
      options_(options),
      rails_(rails),
      pool_(pool),
      waiting_(deps.metrics.GetGauge("quorate_gitlab_untold_writes",
                                     "Writes that wait because GitLab cannot be told of them.",
                                     {})),
      lost_(deps.metrics.GetCounter("quorate_gitlab_lost_notices_total",
                                    "Writes whose /post_receive GitLab has failed twice.", {})),
      loop_(*this,
            {.metadata = deps.node.metadata(),
             .repositories = deps.node.repositories(),
             .tasks = deps.node.TasksOn(pool),
             .name = "follow_outbox"},
            {.total = kThreads / 2}) {
}

void Outbox::Stop() {
  loop_.Stop();
  env::AwaitOn(*strand_, [this] { RemoveDue(); });
  const MutexLock lock(mutex_);
  while (removing_ > 0) {
    removed_.Wait(mutex_);
  }
}

Status Outbox::Stage(txn::Transaction& transaction, const WriteNotice& notice) {
  proto::UntoldWrite write;
  write.set_node(deps_.node.id().value);
  write.set_after_lsn(transaction.snapshot().lsn().value);
  write.set_gl_repository(notice.gl_repository);
  write.set_gl_id(notice.gl_id);
  write.set_client_context(notice.client_context);
  if (notice.has_custom_hooks) {
    write.set_has_custom_hooks(true);
    write.set_gl_username(notice.gl_username);
    write.set_gl_protocol(notice.gl_protocol);
    write.set_gl_project_path(notice.gl_project_path);
  }
  {
    const MutexLock lock(mutex_);
    in_progress_.insert(transaction.id().bytes);
  }
  return transaction.StageKey(KeyOf(transaction.id().bytes), std::nullopt,
                              write.SerializeAsString());
}

void Outbox::Abandon(const std::string& transaction) {
  const MutexLock lock(mutex_);
  in_progress_.erase(transaction);
}

std::vector<std::string> Outbox::InProgress() const {
  const MutexLock lock(mutex_);
  return {in_progress_.begin(), in_progress_.end()};
}

// GitLab queues its job before the steps that can fail. So a failure is repeated only once.
void Outbox::Send(const std::string& repository, WriteNotice notice, bool repeats,
                  Callback<Delivery> done) {
  const auto kept = std::make_shared<WriteNotice>(std::move(notice));
  rails_.Tell(*kept,
              [this, repository, kept, repeats, done = std::move(done)](Delivery delivery) mutable {
                if (delivery.end == Delivery::End::kFailed && !repeats) {
                  Repeat(repository, std::move(*kept), std::move(done));
                  return;
                }
                if (delivery.end == Delivery::End::kFailed) {
                  lost_.Add();
                  deps_.logger.Fail("GitLab may have missed a write",
                                    {{"repository", repository},
                                     {"changes", Printable(kept->changes, 1000)},
                                     {"reason", delivery.text}});
                }
                std::move(done)(std::move(delivery));
              });
}

// After a pause, because a proxy that fails now also fails a millisecond later.
void Outbox::Repeat(const std::string& repository, WriteNotice notice, Callback<Delivery> done) {
  constexpr std::chrono::seconds kPause(2);
  const MutexLock lock(mutex_);
  const std::uint64_t number = ++repeats_begun_;
  repeats_[number] = deps_.timers.After(
      kPause, *strand_,
      [this, number, repository, notice = std::move(notice), done = std::move(done)]() mutable {
        const std::unique_ptr<env::Timer> timer = TakeRepeat(number);
        Send(repository, std::move(notice), /*repeats=*/true, std::move(done));
      });
}

std::unique_ptr<env::Timer> Outbox::TakeRepeat(std::uint64_t number) {
  const MutexLock lock(mutex_);
  return std::move(repeats_.extract(number).mapped());
}

void Outbox::Tell(service::RepositoryHandle repository, const std::string& transaction,
                  WriteNotice notice, Callback<std::string> done) {
  QUORATE_FAULT("gitlab.before_post_receive");
  const std::string name = repository->name();
  WriteNotice for_hook = notice.has_custom_hooks ? notice : WriteNotice();
  Send(name, std::move(notice), /*repeats=*/false,
       [this, repository = std::move(repository), transaction, for_hook = std::move(for_hook),
        done = std::move(done)](Delivery delivery) mutable {
         QUORATE_FAULT("gitlab.after_post_receive");
         std::string said =
             delivery.end == Delivery::End::kDelivered ? std::move(delivery.text) : "";
         if (delivery.end == Delivery::End::kNotReached) {
           Abandon(transaction);
           std::move(done)("");
         } else if (!for_hook.has_custom_hooks) {
           RemoveSoon(std::move(repository), transaction);
           std::move(done)(std::move(said));
         } else {
           deps_.scripts->pool().Post([this, repository = std::move(repository), transaction,
                                       for_hook = std::move(for_hook), said = std::move(said),
                                       done = std::move(done)]() mutable {
             said += RunPostReceive(deps_, options_, *repository, transaction, for_hook);
             RemoveSoon(std::move(repository), transaction);
             std::move(done)(std::move(said));
           });
         }
       });
}

// One entry of the log removes the keys of many writes.
void Outbox::RemoveSoon(service::RepositoryHandle repository, const std::string& transaction) {
  constexpr std::chrono::milliseconds kGathering(250);
  const MutexLock lock(mutex_);
  if (timer_ == nullptr) {
    timer_ = deps_.timers.After(kGathering, *strand_, [this] { RemoveDue(); });
  }
  Removal& removal = removals_[repository->partition()];
  removal.repository = std::move(repository);
  removal.transactions.push_back(transaction);
}

void Outbox::RemoveDue() {
  const MutexLock lock(mutex_);
  timer_.reset();
  for (auto& entry : std::exchange(removals_, {})) {
    removing_ += 1;
    pool_.Post([this, removal = std::move(entry.second)]() mutable {
      Remove(std::exchange(removal, {}));
    });
  }
}

// If the key stays, the leader tells GitLab again.
void Outbox::Remove(const Removal& removal) {
  env::RetryUntil({.pause = std::chrono::milliseconds(100), .attempts = 5}, [&] {
    return RemoveKeys(*removal.repository, removal.transactions) || loop_.stopping();
  });
  const MutexLock lock(mutex_);
  for (const std::string& transaction : removal.transactions) {
    in_progress_.erase(transaction);
  }
  removing_ -= 1;
  removed_.NotifyAll();
}

bool Outbox::Prepare() {
  Warning();  // Renews the gauge.
  return true;
}

std::vector<std::string> Outbox::NamesFor(const std::string& repository) const {
  return deps_.node.access().IsInStorage(repository) ? std::vector<std::string>{"post_receive"}
                                                     : std::vector<std::string>();
}

Result<std::optional<std::int64_t>> Outbox::FindDue(const cluster::StoredRepository& repository,
                                                    const std::string& /*follower*/) {
  return QUORATE_TRY(ListUntold(repository.snapshot)).empty() ? std::nullopt : std::optional(Now());
}

bool Outbox::WorksOn(NodeId node, const std::string& transaction) {
  if (node == deps_.node.id()) {
    const MutexLock lock(mutex_);
    return in_progress_.contains(transaction);
  }
  using Described = std::optional<cluster::ProcessDescription>;
  const auto process = env::Await<Described>(
      [&](Callback<Described> done) { deps_.node.admin().DescribeProcess(node, std::move(done)); });
  return process && std::ranges::count(process->gitlab_writes, transaction) > 0;
}

// Its node has ended its work on the write. It may have removed the key just before.
Result<Delivery> Outbox::Deliver(cluster::Repository& repository, const std::string& transaction) {
  Delivery delivery{.end = Delivery::End::kDelivered};
  WriteNotice notice;
  {
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
    const std::optional<std::string> value = QUORATE_TRY(snapshot.FindKey(KeyOf(transaction)));
    proto::UntoldWrite write;
    if (!value || !write.ParseFromString(*value)) {
      return delivery;
    }
    notice = QUORATE_TRY(NoticeOf(snapshot, repository, transaction, write));
  }
  if (!notice.changes.empty()) {
    delivery = env::Await<Delivery>([&](Callback<Delivery> done) {
      Send(repository.name(), notice, /*repeats=*/false, std::move(done));
    });
    if (notice.has_custom_hooks && delivery.end != Delivery::End::kNotReached) {
      RunPostReceive(deps_, options_, repository, transaction, notice);
    }
  }
  QUORATE_TRY(delivery.end == Delivery::End::kNotReached ? Ok()
                                                         : RemoveKeys(repository, {transaction}));
  return delivery;
}

Result<changefeed::FollowProgress> Outbox::Follow(const std::string& name,
                                                  const std::string& /*follower*/) {
  constexpr std::int64_t kRetrySeconds = 3;
  const service::RepositoryHandle repository =
      QUORATE_TRY(env::Await<Result<service::RepositoryHandle>>(
          [&](cluster::FindDone done) { deps_.node.repositories().Find(name, std::move(done)); }));
  std::optional<txn::Snapshot> snapshot = QUORATE_TRY(repository->transactions().LocalSnapshot());
  changefeed::FollowProgress progress{.seen = snapshot->lsn()};
  const std::vector<Untold> all = QUORATE_TRY(ListUntold(*std::exchange(snapshot, std::nullopt)));
  Backlog backlog;
  for (std::size_t i = 0; i < all.size() && backlog.writes == 0; ++i) {
    if (loop_.stopping() || !repository->transactions().status().leading ||
        WorksOn(NodeId{all[i].write.node()}, all[i].transaction)) {
      progress = {.next_unix = Now() + 1};
      break;  // Later ones are younger.
    }
    if (Delivery delivery = QUORATE_TRY(Deliver(*repository, all[i].transaction));
        delivery.end == Delivery::End::kNotReached) {
      backlog = {all.size() - i, std::move(delivery.text), deps_.clock.Monotonic()};
      progress = {.next_unix = Now() + kRetrySeconds};
    }
  }
  const MutexLock lock(mutex_);
  backlog_.erase(name);
  if (backlog.writes > 0) {
    backlog_.emplace(name, std::move(backlog));
  }
  return progress;
}

std::string Outbox::Warning() {
  constexpr std::chrono::minutes kStale(
      1);  // Another node leads the repository then, or it was deleted.
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const MutexLock lock(mutex_);
  std::erase_if(backlog_,
                [now, kStale](const auto& entry) { return now - entry.second.seen > kStale; });
  std::size_t writes = 0;
  for (const auto& [name, backlog] : backlog_) {
    writes += backlog.writes;
  }
  waiting_.Set(static_cast<double>(writes));
  return writes == 0
             ? ""
             : fmt::format("cannot tell GitLab of {} {} yet, because {}", writes,
                           writes == 1 ? "write" : "writes", backlog_.begin()->second.reason);
}

}  // namespace quorate::gitlab
