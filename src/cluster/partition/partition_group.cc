// What a partition does as a member of a group on several nodes.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_calls.h"
#include "cluster/transfer/pack_parts.h"
#include "cluster/transfer/transfer.h"
#include "consensus/message.h"
#include "env/wait.h"
#include "txn/entry_packs.h"

namespace quorate::cluster {
namespace {

constexpr int kTicksPerCandidate = 3;
constexpr int kCampaigns = 3;  // Then elections are slow here, and timeouts disturb them less.
constexpr std::chrono::hours kPushTakesAtMost(1);
constexpr std::chrono::seconds kPauseAfterDamage(10);

// The last entry of the candidate. Nothing: the message asks for no pre-vote.
std::optional<Lsn> FindCandidacy(std::string_view message) {
  const auto header = consensus::PeekMessage(message);
  const bool asks =
      header && header->type == static_cast<std::uint32_t>(consensus::MessageType::kRequestPreVote);
  return asks ? std::optional(header->lsn) : std::nullopt;
}

// The place of `self` among the voters other than `loser`, from 1.
int CountTurns(const consensus::ConfState& members, ReplicaId self, ReplicaId loser) {
  const auto is_earlier = [&](ReplicaId voter) { return voter < self && voter != loser; };
  return 1 + static_cast<int>(std::ranges::count_if(members.voters, is_earlier));
}

raft::Delays DelaysAt(const txn::Pace& pace) {
  return {.round_ticks = txn::Pace::ToTicks(pace.round()),
          .extra_read_ticks = txn::Pace::ToTicks(pace.Extend({}))};
}

// What entries need and do not contain.
struct Needs {
  std::vector<objects::NamedPack> packs;
  std::optional<txn::EntryOrigin> origin;
};

// Only the unapplied entries count. The packs of applied entries may have been repacked since.
Needs NeedsOf(const raft::Message& message, Lsn applied) {
  Needs needs;
  consensus::VisitEntries(message.bytes, [&needs, applied](Lsn lsn, std::string_view data) {
    if (lsn <= applied) {
      return;
    }
    std::ranges::copy(txn::SidePacksOfEntry(lsn, data), std::back_inserter(needs.packs));
    if (!needs.origin) {
      needs.origin = txn::OriginOfEntry(data);
    }
  });
  return needs;
}

}  // namespace

void Partition::Step(raft::Message message) {
  if (raft_ == nullptr) {
    return;
  }
  heard_at_ = env_.clock.Monotonic();
  const bool was_quiesced = quiesced_ticks_ > 0;
  NoteTraffic(message.bytes);
  const ReplicaId leader = message.from;
  Needs needs = NeedsOf(message, transactions_->status().applied);
  // This replica was away when the others linked the objects of a fork. It is behind, not damaged.
  if (needs.origin && objects_ != nullptr && options_.on_behind &&
      !objects_->CheckOrigin(needs.origin->partition, needs.origin->lsn) &&
      !QUORATE_INJECTED(injected_bugs, store_missed_forks)) {
    options_.on_behind(options_.id, leader);
    return;
  }
  std::vector<objects::NamedPack> packs = std::move(needs.packs);
  auto step = [this, was_quiesced, message = std::move(message)] {
    const bool leaderless = raft_->status().leader == ReplicaId{};
    const std::optional<Lsn> candidate =
        was_quiesced || leaderless ? FindCandidacy(message.bytes) : std::nullopt;
    // A quiesced replica has counted no time, so it would believe in its leader for another election timeout.
    if (was_quiesced && candidate && raft_->conf().IsVoter(message.from)) {
      raft_->ForgetLeader(raft_->status().leader);
    }
    if (is_suspended() && FindCandidacy(message.bytes)) {
      NoteLeaderSought(message.from);
    }
    raft_->Step(message);
    // The candidate lacks entries and will lose, so the others need not wait for their turns.
    if (candidate && *candidate < raft_->status().last && campaign_in_ > 0) {
      campaign_in_ = std::min(campaign_in_, CountTurns(raft_->conf(), replica_, message.from));
    }
  };
  if (packs.empty() || objects_ == nullptr) {
    PostToGroup(std::move(step));
    return;
  }
  env_.storage.Post([weak = weak_from_this(), leader, packs = std::move(packs),
                     step = std::move(step)]() mutable {
    const std::shared_ptr<Partition> self = weak.lock();
    if (self == nullptr) {
      return;
    }
    const auto is_here = [&self](const objects::NamedPack& pack) {
      return self->objects_->KeepSidePack(pack);
    };
    if (std::ranges::all_of(packs, is_here)) {
      self->PostToGroup(std::move(step));
      return;
    }
    // The leader repeats the message every now and then while the packs are on their way.
    if (self->env_.clock.Monotonic() >= self->fetches_again_at_.load() &&
        !self->fetches_for_log_.exchange(true)) {
      self->env_.remote.Post(
          [self, leader, packs = std::move(packs), step = std::move(step)]() mutable {
            self->FetchForLog(leader, packs, std::move(step));
          });
    }
  });
}

void Partition::FetchForLog(ReplicaId leader, const std::vector<objects::NamedPack>& packs,
                            env::Task step) {
  const Status taken = TakeIntactPacks(NodeOf(leader), packs);
  const Code code = taken ? Code::kInternal : taken.error().code();
  if (code == Code::kCorruption) {
    fetches_again_at_ = env_.clock.Monotonic() + kPauseAfterDamage;
  }
  if (code == Code::kResourceExhausted && options_.spare_bytes) {
    // Takes a new sample. The last one still counts the removed part, and would allow no copy.
    options_.spare_bytes();
  }
  fetches_for_log_ = false;
  if (taken) {
    PostToGroup(std::move(step));
  } else if ((code == Code::kNotFound || code == Code::kResourceExhausted ||
              code == Code::kCorruption) &&
             options_.on_behind) {
    // The members have repacked, and only their whole state has the objects. Or the pack does not fit: a copy
    // of the state knows its size, and waits for space.
    options_.on_behind(options_.id, leader);
  }
}

// Asks the other members if the packs of `first` are damaged. Returns the result of `first` if none has them.
Status Partition::TakeIntactPacks(NodeId first, const std::vector<objects::NamedPack>& packs) {
  Status taken = TakePacks(first, packs);
  if (taken || taken.error().code() != Code::kCorruption) {
    return taken;
  }
  const txn::TransactionManager::Members members = transactions_->members();
  for (const NodeId node : NodesBut(NodeOf(replica_), members.voters, members.learners)) {
    if (node != first && TakePacks(node, packs)) {
      return Ok();
    }
  }
  return taken;
}

// After Stop() there may be no strand to run it on.
bool Partition::PostToGroup(env::Task task) {
  const MutexLock lock(group_mutex_);
  if (raft_ == nullptr || group_closed_) {
    return false;
  }
  strand_->Post(std::move(task));
  return true;
}

void Partition::CloseGroup() {
  if (options_.registry != nullptr) {
    options_.registry->Remove(options_.id, leader_at_stop_);
  }
  const MutexLock lock(group_mutex_);
  group_closed_ = true;
}

void Partition::SuspendTicks() {
  if (suspensions_++ == 0) {
    leader_sought_ = false;
  }
}

void Partition::NoteLeaderSought(ReplicaId member) {
  PostToGroup([this, member] {
    if (is_suspended() && raft_->conf().Contains(member)) {
      leader_sought_ = true;
      disturbed_ = true;
      EndQuiescence();
    }
  });
}

void Partition::Tick() {
  if (raft_ == nullptr) {
    return;
  }
  if (link_ != nullptr) {
    link_->Tick();
  }
  // Time means nothing to the only member, but a commit may be left that it has sent to a former one.
  if (raft_->CommitsAlone()) {
    transactions_->RetryCommits();
    return;
  }
  env_.rest->Disturb();
  const bool quiesced = quiesced_ticks_ > 0;
  if (!quiesced && link_ != nullptr) {
    link_->heartbeats().OnTickDue();
  }
  const bool runs =
      quiesced || PostToGroup([this] {
        if (link_ != nullptr) {
          link_->heartbeats().OnTickRun(raft_->status().leader);
        }
        OpenIfGrown();
        if (is_suspended() || TryToQuiesce()) {
          return;
        }
        if (raft_->WantsTicks()) {
          raft_->Tick(DelaysAt(transactions_->pace()));
        }
        // The leader may have given its vote away. The only voter need not wait for it.
        if (const ReplicaId leader = raft_->status().leader;
            leader != replica_ && leader != ReplicaId{} && !raft_->conf().joint() &&
            raft_->conf().voters == std::vector{replica_}) {
          raft_->ForgetLeader(leader);
          static_cast<void>(raft_->Campaign());
        }
        const bool has_leader = raft_->status().leader != ReplicaId{};
        if (std::exchange(had_leader_, has_leader) && !has_leader && campaign_in_ == 0) {
          TakeTurns();  // The election that begins may end without a winner.
        }
        if (campaign_in_ > 0 && !raft_->AwaitsElection() && --campaign_in_ == 0 && !has_leader) {
          Campaign();
          if (campaigns_left_ > 0) {
            --campaigns_left_;
            campaign_in_ = kTicksPerCandidate * static_cast<int>(raft_->conf().voters.size());
          }
        }
      });
  if (runs && link_ != nullptr) {
    transactions_->RetryCommits();
  }
}

void Partition::ForgetLeader(NodeId node) {
  PostToGroup([this, node] {
    const consensus::ConfState& members = raft_->conf();
    const ReplicaId leader = raft_->status().leader;
    if (NodeOf(leader) != node || leader == replica_) {
      return;
    }
    // The first candidate may have had the news a moment earlier.
    if (std::optional<raft::Message> pre_vote = raft_->ForgetLeader(leader)) {
      Step(*std::move(pre_vote));
    }
    // One after the other, so that they do not divide the votes. The first may lack entries that
    // another one has.
    std::vector<ReplicaId> left = members.voters;
    std::erase(left, leader);
    std::ranges::sort(left);
    const auto self = std::ranges::find(left, replica_);
    if (self == left.begin() && !left.empty()) {
      static_cast<void>(raft_->Campaign());
    } else if (self != left.end()) {
      campaign_in_ = kTicksPerCandidate * static_cast<int>(self - left.begin());
    }
  });
}

// Runs `ask` on the core strand and waits for the answer.
template <class T, class Ask>
T Partition::AskGroup(Ask ask, T closed) {
  env::Future<T> answer;
  const bool runs =
      PostToGroup([&ask, done = answer.NewCallback()]() mutable { std::move(done)(ask()); });
  return runs ? answer.get() : std::move(closed);
}

void Partition::FindLeader(Hurry hurry) {
  if (hurry != Hurry::kSoon && options_.spare_bytes && options_.spare_bytes() == 0) {
    // As the leader it would refuse the push. The node that gets the request from here campaigns.
    hurry = Hurry::kSoon;
  }
  PostToGroup([this, hurry] {
    TakeTurns();
    if (hurry == Hurry::kNow) {
      Campaign();
    } else if (hurry == Hurry::kAsCreator) {
      static_cast<void>(raft_->Campaign(raft::Replica::Candidate::kCreator));
      campaign_in_ += kTicksPerCandidate;  // The others create their replicas before they vote.
    }
  });
}

// Without a leader a learner sends nothing, so its group would sleep on. The question wakes a voter (ReplicaGc). The
// attempts go round the voters.
void Partition::Campaign() {
  if (raft_->conf().IsVoter(replica_)) {
    static_cast<void>(raft_->Campaign());
    return;
  }
  if (options_.links == nullptr || options_.id == kMetaPartition) {
    return;
  }
  std::vector<NodeId> voters = NodesOf(raft_->conf().voters);
  std::erase_if(voters, [this](NodeId node) { return !options_.links->Reaches(node); });
  if (!voters.empty()) {
    const NodeId voter = voters[static_cast<std::size_t>(campaigns_left_) % voters.size()];
    SendAboutReplica(*options_.links, voter, internal::kAmIRemoved, options_.id, replica_);
  }
}

// Members that begin at once divide the votes, and the first one may lack entries. They try one after the other, which
// takes less time than the timeout of an election.
void Partition::TakeTurns() {
  std::vector<ReplicaId> voters = raft_->conf().voters;
  std::ranges::sort(voters);
  const auto self = std::ranges::find(voters, replica_);
  // A learner comes after all voters.
  campaign_in_ = kTicksPerCandidate * static_cast<int>(self - voters.begin() + 1);
  campaigns_left_ = kCampaigns;
}

Status Partition::TransferLeadership(ReplicaId to) {
  return AskGroup<Status>([this, to] { return raft_->TransferLeadership(to); },
                          Error(Code::kUnavailable, "the partition is closed"));
}

Partition::Group Partition::DescribeGroup() {
  return AskGroup<Group>(
      [this] {
        const log::LogStatus status = raft_->status();
        return Group{.leading = status.leading,
                     .elected = status.leader == replica_,
                     .settled = raft_->IsSettled(),
                     .members = raft_->conf(),
                     .applied = status.applied,
                     .committed = status.committed,
                     .last = status.last,
                     .term = status.term,
                     .progress = raft_->Progress()};
      },
      Group());
}

// The store has an entry a moment before the group knows that it is applied.
Result<Partition::GroupSnapshot> Partition::TakeGroupSnapshot() {
  env::Retry retry({.pause = std::chrono::milliseconds(1), .attempts = 5000});
  do {
    using Taken = Result<std::optional<GroupSnapshot>>;
    Taken taken = AskGroup<Taken>(
        [this]() -> Taken {
          txn::Snapshot snapshot = QUORATE_TRY(transactions_->LocalSnapshot());
          if (snapshot.lsn() != raft_->status().applied) {
            return std::optional<GroupSnapshot>();
          }
          return std::optional(
              GroupSnapshot{.snapshot = std::move(snapshot), .members = raft_->conf()});
        },
        Error(Code::kUnavailable, "the partition is closed"));
    if (std::optional<GroupSnapshot> snapshot = QUORATE_TRY(std::move(taken))) {
      return *std::move(snapshot);
    }
  } while (retry.Pause());
  return Error(Code::kUnavailable, "the partition applies entries without a pause");
}

// An entry that names a pack which is gone makes a follower copy it again.
void Partition::DropRefusedPacks() {
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  if (objects_ == nullptr || link_ == nullptr || now - packs_dropped_ < kPushTakesAtMost) {
    return;
  }
  const Group group = DescribeGroup();
  if (group.last == Lsn{} || group.applied < group.last) {
    return;
  }
  packs_dropped_ = now;
  if (const Status dropped = objects_->DropRefusedPacks(group.applied); !dropped) {
    env_.logger.Warn("the pack of a refused push is left over",
                     {{"partition", options_.id.value}, {"error", dropped.error().message()}});
  }
}

bool Partition::has_others() const {
  if (!alone_at_start_) {
    return true;
  }
  const txn::TransactionManager::Members members = transactions_->members();
  // The only member may be another replica, if this one was removed.
  const auto is_other = [this](ReplicaId member) { return member != replica_; };
  return std::ranges::any_of(members.voters, is_other) ||
         std::ranges::any_of(members.learners, is_other);
}

Status Partition::ChangeMembers(const consensus::ConfChange& change) {
  env_.rest->Disturb();  // A sole voter needs ticks from now on.
  return AskGroup<Status>(
      [this, &change]() -> Status {
        QUORATE_TRY(raft_->ProposeConfChange(change));
        return Ok();
      },
      Error(Code::kUnavailable, "the partition is closed"));
}

Status Partition::TakePacks(NodeId node, const std::vector<objects::NamedPack>& packs) {
  std::vector<internal::TransferFile> files;
  for (const objects::NamedPack& pack : packs) {
    AppendParts(pack, internal::kUnknownSize, files);
  }
  return TakePacks(node, packs, std::move(files));
}

Status Partition::TakePacks(NodeId node, const std::vector<objects::NamedPack>& packs,
                            std::vector<internal::TransferFile> files) {
  // The transfer must not read ahead in later packs that are here already.
  std::set<std::string_view> here;
  for (std::size_t i = 1; i < packs.size(); ++i) {
    if (objects_->KeepSidePack(packs[i])) {
      here.insert(packs[i].digest.view());
    }
  }
  std::erase_if(files, [&](const auto& file) { return here.contains(RawDigestOfPart(file.name)); });
  Transfer transfer = NewTransfer(SourceOfParts(node, options_.id));
  transfer.Expect(std::move(files));
  for (const objects::NamedPack& pack : packs) {
    BeginFetch(pack.digest);
    const Status fetched =
        objects_->CopySidePack(pack, [&](objects::PackPart part, std::uint64_t offset) {
          return ReadPiece(transfer, pack, part, offset);
        });
    if (!fetched && fetched.error().code() == Code::kCorruption) {
      env_.logger.Warn("damaged pack refused", {{"partition", options_.id.value},
                                                {"from", node.value},
                                                {"reason", fetched.error().message()}});
      ReportDamage(*options_.links, node, options_.id);
    }
    EndFetch(pack.digest);
    QUORATE_TRY(fetched);
  }
  return Ok();
}

// One thread at a time copies a pack. False: another one does, and the caller has given up waiting for it.
bool Partition::BeginFetch(const Sha256Digest& digest, const env::Cancelled& gives_up) {
  constexpr std::chrono::milliseconds kLookEvery(100);
  const MutexLock lock(fetching_mutex_);
  while (fetching_.contains(digest) && !(gives_up && gives_up())) {
    fetched_.WaitUntil(fetching_mutex_, std::chrono::steady_clock::now() + kLookEvery);
  }
  return fetching_.insert(digest).second;
}

void Partition::EndFetch(const Sha256Digest& digest) {
  const MutexLock lock(fetching_mutex_);
  fetching_.erase(digest);
  fetched_.NotifyAll();
}

Transfer Partition::NewTransfer(TransferSource source, std::stop_token cancelled) const {
  return Transfer(source, *options_.links, *stores_->windows,
                  [stopping = stopping(), cancelled = std::move(cancelled)] {
                    return stopping.stop_requested() || cancelled.stop_requested();
                  });
}

void Partition::PostWithObjects(Callback<const objects::ObjectStore*> task) {
  env_.storage.Post([weak = weak_from_this(), task = std::move(task)]() mutable {
    const std::shared_ptr<Partition> self = weak.lock();
    const bool runs = self != nullptr && !self->end_repack_.stop_requested();
    std::move(task)(runs ? self->objects_.get() : nullptr);
  });
}

Status Partition::CheckSpaceToCopy(const objects::NamedPack& pack) const {
  // No copy of the state has an entry that cannot be committed without this replica.
  if (options_.spare_bytes && options_.spare_bytes() == 0 &&
      (pack.entry == Lsn{} || !options_.may_use_reserve(options_.id))) {
    return Error(Code::kResourceExhausted, "disk is almost full");
  }
  return Ok();
}

Result<std::string> Partition::ReadPiece(Transfer& transfer, const objects::NamedPack& pack,
                                         objects::PackPart part, std::uint64_t offset) {
  if (end_repack_.stop_requested()) {
    return Error(Code::kCancelled, "the partition is being closed");
  }
  QUORATE_TRY(CheckSpaceToCopy(pack));
  return transfer.Read(NameOfPart(pack.digest, part), offset);
}

}  // namespace quorate::cluster
