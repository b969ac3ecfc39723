// How a node becomes part of a cluster, and gets its replica of the meta partition.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "base/planted.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/liveness/accepted_links.h"
#include "cluster/other_nodes.h"
#include "cluster/recovery/damaged_log.h"
#include "cluster/replication/replica_switch.h"
#include "cluster/rpc/calls.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kJoinTimeout(10);
constexpr seconds kMetaTimeout(2);
constexpr seconds kOfferTimeout(10);     // Of a start that expects to copy the directory.
constexpr seconds kBetweenRestarts(60);  // If that has not helped.
constexpr seconds kAnewTimeout(60);
// Seconds. Others hold the connections of a process whose machine has failed for two of them.
constexpr int kRefusedAsTwinMax = 6;

}  // namespace

Status OtherNodes::Open() {
  const std::optional<NodeIdentity>& known = records_.identity();
  peer::Identity self{
      .cluster = {}, .node = {}, .peer_address = options_.peer_address, .http_address = {}};
  {
    const MutexLock lock(mutex_);
    versions_.max = version_.own();
    self.versions = versions_;
  }
  if (known) {
    self.cluster = known->cluster;
    self.node = known->node;
    self.incarnation = known->incarnation;
  } else {
    self.incarnation = QUORATE_TRY(records_.ChooseIncarnation(env_.random.Next()));
  }
  const LostWrites lost = QUORATE_TRY(FindLostWrites(data_, env_.files));
  QUORATE_TRY(old_copies_.Begin(lost.any));
  if (!lost.others.empty()) {
    QUORATE_TRY(old_copies_.NoteJoinsAnew(lost.others));
  }
  if (lost.any) {
    QUORATE_TRY(env_.files.RemoveAll(data_.lost_writes()));
    QUORATE_TRY(env_.files.Sync(data_.path()));
  }
  std::unique_ptr<peer::Links> made = QUORATE_TRY(options_.links(
      self,
      {.on_message = [this](NodeId from, const std::string& bytes) { OnMessage(from, bytes); },
       .on_call =
           [this](const peer::Identity& from, std::string_view method, std::string request,
                  Answer answer) { OnCall(from, method, std::move(request), std::move(answer)); },
       .on_change = [this](NodeId node, bool alive,
                           bool refused) { OnChange(node, alive, refused); }}));
  if (made == nullptr) {
    return Ok();
  }
  links_ = std::make_unique<internal::AcceptedLinks>(std::move(made), old_copies_);
  links_->SetIdentity(self);  // Its port may have been chosen just now.
  {
    const MutexLock lock(mutex_);
    peer_address_ = self.peer_address;
  }
  stores_->logs->JoinSyncs([this](kv::WriteBatch& batch) { old_copies_.SaveWith(batch); });
  // A node that was stopped before it had a copy of the directory knows no addresses.
  const bool joining = !known || (known->node != NodeId{1} && !data_.founded());
  if (const auto anew = records_.joining_anew(); anew && (JoinsAnew() || !HasMeta())) {
    std::vector<std::string> others = anew->addresses;
    others.insert(others.end(), options_.join.begin(), options_.join.end());
    QUORATE_TRY(Join(others, anew->incarnation, options_.cancelled));
  } else if (records_.recovery() && !HasMeta()) {
    std::vector<std::string> survivors = records_.recovery()->addresses;
    survivors.insert(survivors.end(), options_.join.begin(), options_.join.end());
    QUORATE_TRY(Join(survivors, self.incarnation, options_.cancelled));
  } else if (joining && !options_.join.empty()) {
    QUORATE_TRY(Join(options_.join, self.incarnation, options_.cancelled));
  }
  std::vector<std::string> join = options_.join;
  std::erase(join, self.peer_address);  // All nodes may have the same list.
  addresses_ = std::make_unique<NodeAddresses>(records_.identity()->node, std::move(join), *links_,
                                               env_.logger);
  joined_ = true;
  clock_strand_->Post([this] { Tick(); });
  watch_strand_->Post([this] { WatchLog(); });
  return Ok();
}

bool OtherNodes::HasMeta() const {
  return stores_->logs->FindMember(records_.StoredAs(kMetaPartition)).has_value();
}

// Repeated with the same incarnation until it succeeds, so that a lost answer makes no second node. A
// node that has an id already keeps it.
Status OtherNodes::Join(const std::vector<std::string>& addresses, std::uint64_t incarnation,
                        const std::function<bool()>& cancelled) {
  internal::JoinRequest call{.incarnation = incarnation, .peer_address = {}, .http_address = {}};
  {
    const MutexLock lock(mutex_);
    call.peer_address = peer_address_;
  }
  const std::string request = EncodeFields(call);
  const std::chrono::nanoseconds begun = env_.clock.Monotonic();
  for (std::size_t attempt = 0;; ++attempt) {
    const std::string& address = addresses[attempt % addresses.size()];
    std::promise<Result<peer::Links::Answer>> promise;
    links_->CallAddress(
        address, std::string(internal::kJoin), request, kJoinTimeout,
        [&promise](Result<peer::Links::Answer> result) { promise.set_value(std::move(result)); });
    const Result<peer::Links::Answer> result = promise.get_future().get();
    const auto answer = result ? DecodeFields<internal::JoinResponse>(result->bytes) : std::nullopt;
    const std::optional<NodeIdentity>& known = records_.identity();
    if (answer && known && !JoinsAnew() && answer->node != known->node) {
      return Error(Code::kInternal, fmt::format("{} knows this node as node {}, but it is node {}",
                                                address, answer->node.value, known->node.value));
    }
    if (answer) {
      QUORATE_FAULT("cluster.join_before_identity");
      QUORATE_TRY(NoteJoined(
          {.cluster = answer->cluster, .node = answer->node, .incarnation = incarnation}));
      links_->SetIdentity(SelfForOthers());
      for (const auto& [node, its_address] : answer->addresses) {
        links_->SetAddress(node, its_address);
      }
      env_.logger.Info("joined a cluster", {{"node", answer->node.value},
                                            {"cluster", HexEncode(answer->cluster)},
                                            {"through", address}});
      return Ok();
    }
    // A node of a cluster tries the others, too: one that was given up may be back at its address.
    if (!known && (result || result.error().code() == Code::kInvalidArgument)) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{} does not take this node in: {}", address,
                               result ? "its answer cannot be read" : result.error().message()));
    }
    env_.logger.Warn("cannot join yet", {{"address", address},
                                         {"reason", result ? "its answer cannot be read"
                                                           : result.error().ToString()}});
    if (cancelled()) {
      return Error(Code::kCancelled, "the node is stopping");
    }
    if (JoinsAnew() && env_.clock.Monotonic() - begun > kAnewTimeout) {
      return Error(
          Code::kUnavailable,
          "this data directory is an old copy or had a damaged log, and the other nodes cannot "
          "take "
          "this one in again: most of them must run, with data of their own. If they do, start "
          "with "
          "an empty directory and --join. If they never will, see `quorate recover --help`");
    }
    std::this_thread::sleep_for(milliseconds(500));
  }
}

peer::Identity OtherNodes::SelfForOthers() const {
  const MutexLock lock(mutex_);
  const NodeIdentity& identity = *records_.identity();
  return {.cluster = identity.cluster,
          .node = identity.node,
          .incarnation = identity.incarnation,
          .peer_address = peer_address_,
          .http_address = http_address_,
          .versions = versions_};
}

Referral OtherNodes::SelfForRequests() const {
  const MutexLock lock(mutex_);
  return {.node = self(), .http_address = http_address_, .certificate = certificate_};
}

// The leader of the meta partition makes each new node a member, and writes to it.
Status OtherNodes::CopyMeta(const std::function<bool()>& cancelled) {
  env_.logger.Info("waiting for the cluster's directory", {});
  while (!cancelled()) {
    std::future<Offer> offered;
    {
      const MutexLock lock(mutex_);
      offered = meta_wanted_.emplace().get_future();
    }
    while (offered.wait_for(milliseconds(100)) != std::future_status::ready) {
      if (cancelled()) {
        return Error(Code::kCancelled, "the node is stopping");
      }
    }
    const Offer offer = offered.get();
    const PartitionId number = records_.StoredAs(kMetaPartition);
    const Result<CopiedState> copied = CopyState({.partition = kMetaPartition,
                                                  .number = number,
                                                  .from = NodeOf(offer.from),
                                                  .cancelled = cancelled},
                                                 env_, *stores_->store, data_, *links_);
    if (!copied) {
      env_.logger.Warn("directory not copied", {{"reason", copied.error().ToString()}});
      continue;
    }
    return stores_->logs->Install(
        number, {.replica = offer.replica, .incarnation = env_.random.Next()},
        {.term = copied->position.term, .vote = {}, .commit = copied->position.lsn},
        copied->position, copied->conf_state);
  }
  return Error(Code::kCancelled, "the node is stopping");
}

// Everything in a node uses the meta partition, so only a start can replace it.
void OtherNodes::MetaBehind(ReplicaId leader) {
  const MutexLock lock(mutex_);
  meta_behind_ = leader;
  const bool too_soon =
      options_.copies_directory && env_.clock.Monotonic() - begun_ < kBetweenRestarts;
  if (serving_ && !too_soon && guard_.LastSpare() > 0 &&
      !QUORATE_PLANTED(mistakes, keep_old_directory) && !std::exchange(reopens_, true)) {
    env_.logger.Warn("this node's directory is too old: the node restarts, and copies it",
                     {{"leader", NodeOf(leader).value}});
    options_.on_old_directory();
  }
}

Status OtherNodes::FindOthers(Partition& meta) {
  if (const Status loaded = nodes_.Load(meta.transactions()); !loaded) {
    env_.logger.Warn("nodes not read", {{"reason", loaded.error().ToString()}});
  }
  // The data may be a copy from before the others joined, or its first start may have lacked --join. A node that has or had
  // others goes on whatever answers there: one of them may have founded a cluster by mistake.
  if (nodes_.List().size() <= 1) {
    for (const Error& error : addresses_->AskJoinAddresses()) {
      if (peer::RefusalIn(error.message()) == peer::Refusal::kOtherCluster) {
        return Error(
            Code::kInvalidArgument,
            fmt::format("data directory {} has a cluster of its own, and --join names another one "
                        "({}). To join that one, start with an empty directory",
                        data_.path(), error.message()));
      }
    }
  }
  // A sole voter would serve an old copy until another node objects.
  const std::chrono::nanoseconds begun = env_.clock.Monotonic();
  while (meta.transactions().members().voters == std::vector{meta.replica()} &&
         !records_.recovery() && !links_->Peers().empty() && old_copies_.durable() == 0 &&
         env_.clock.Monotonic() - begun < kMetaTimeout) {
    std::this_thread::sleep_for(milliseconds(10));
  }
  return Ok();
}

std::optional<ReplicaId> OtherNodes::FindMetaBehind(Partition& meta) {
  meta.FindLeader(Partition::Hurry::kNow);
  const auto answered = std::make_shared<std::atomic<bool>>(false);
  meta.transactions().ReadSnapshot([answered](const Result<txn::Snapshot>&) { *answered = true; });
  const std::chrono::nanoseconds begun = env_.clock.Monotonic();
  const seconds timeout = options_.copies_directory ? kOfferTimeout : kMetaTimeout;
  while (!*answered && env_.clock.Monotonic() - begun < timeout) {
    {
      const MutexLock lock(mutex_);
      if (meta_behind_) {
        return std::exchange(meta_behind_, std::nullopt);
      }
    }
    std::this_thread::sleep_for(milliseconds(10));
  }
  return std::nullopt;
}

Status OtherNodes::ReplaceMeta(ReplicaId leader) {
  const log::Member stored =
      QUORATE_TRY(stores_->logs->FindMember(records_.StoredAs(kMetaPartition)));
  const PartitionId number = records_.NumberOfNextCopy(kMetaPartition);
  static_cast<void>(stores_->logs->Destroy(number));  // Of a start that was cut off.
  CopiedState copied =
      QUORATE_TRY(CopyState({.partition = kMetaPartition, .number = number, .from = NodeOf(leader)},
                            env_, *stores_->store, data_, *links_));
  env_.logger.Info("directory copied",
                   {{"from", NodeOf(leader).value}, {"lsn", copied.position.lsn.value}});
  return SwitchReplica({.partition = kMetaPartition,
                        .number = number,
                        .replica = stored.identity.replica,
                        .state = std::move(copied)},
                       *stores_->logs, records_, env_.random);
}

// Every second. A node that the others refuse gets no entries, so only their refusals can tell it why.
void OtherNodes::HeedRefusals() {
  const std::vector<peer::PeerState> peers = links_->Peers();
  const auto refused = [&peers](peer::Refusal why) {
    return std::ranges::count(peers, why, &peer::PeerState::refusal) > 0;
  };
  if (refused(peer::Refusal::kRemoved)) {
    NoteRemoved();
  }
  const bool twin =
      refused(peer::Refusal::kIdInUse) && std::ranges::none_of(peers, &peer::PeerState::alive);
  refused_as_twin_ = twin ? refused_as_twin_ + 1 : 0;
  if (refused_as_twin_ == kRefusedAsTwinMax) {
    options_.on_fatal(
        Error(Code::kAlreadyExists,
              fmt::format("another process runs as node {}, with a copy of this data directory. To "
                          "add a node, start it with an empty directory and --join",
                          self().value)));
  }
}

void OtherNodes::NoteRemoved() {
  if (nodes_.List()[self()].state != NodeRecord::State::kRemoved) {
    env_.logger.Info("this node is removed from its cluster, and can be stopped", {});
    nodes_.SetRemovedHere(self());
  }
}

// Nodes that a recovery gave up are still listed as members.
void OtherNodes::FinishRecovery() {
  if (!records_.recovery()) {
    return;
  }
  for (const NodeId node : records_.recovery()->given_up) {
    const Status removed = nodes_.SetState(node, NodeRecord::State::kRemoved);
    if (!removed && removed.error().code() != Code::kNotFound) {
      env_.logger.Warn("recovery goes on at the next start",
                       {{"node", node.value}, {"reason", removed.error().ToString()}});
      return;
    }
  }
  const std::size_t given_up = records_.recovery()->given_up.size();
  const Status forgotten = records_.ForgetRecovery();
  env_.logger.Info("recovered: this is a new cluster",
                   {{"given_up", given_up}, {"noted", forgotten.has_value()}});
}

void OtherNodes::UseVersion(std::uint32_t version) {
  {
    const MutexLock lock(mutex_);
    versions_.min = version;
  }
  if (links_ == nullptr) {
    return;
  }
  links_->SetIdentity(SelfForOthers());
}

void OtherNodes::Announce(std::string http_address) {
  {
    const MutexLock lock(mutex_);
    http_address_ = std::move(http_address);
  }
  links_->SetIdentity(SelfForOthers());
  StoreAnnouncement();
}

void OtherNodes::AnnounceCertificate(std::string fingerprint) {
  const MutexLock lock(mutex_);
  certificate_ = std::move(fingerprint);
}

Status OtherNodes::AnnounceNow() {
  QUORATE_TRY(version_.Announce());
  const peer::Identity identity = SelfForOthers();
  return nodes_.Announce(identity.node, {.incarnation = identity.incarnation,
                                         .peer_address = identity.peer_address,
                                         .http_address = identity.http_address,
                                         .zone = options_.zone});
}

// The meta partition may have no leader now: KeepHouse() tries again. A node that stands alone writes
// nothing: nobody would read it.
void OtherNodes::StoreAnnouncement() {
  const NodeTable::Nodes known = nodes_.List();
  const bool alone = known.empty() || (known.size() == 1 && known.contains(self()));
  if (alone) {
    return;
  }
  StartChore(announcing_, [this] {
    if (const Status stored = AnnounceNow(); !stored) {
      env_.logger.Info("addresses not announced yet", {{"reason", stored.error().ToString()}});
    }
  });
}

}  // namespace quorate::cluster
