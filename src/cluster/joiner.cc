#include "cluster/joiner.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "base/host_port.h"
#include "cluster/common/may_have_replica.h"
#include "cluster/rpc/calls.h"
#include "env/wait.h"
#include "peer/refusal.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::seconds kJoinTimeout(
    30);  // A connection and some commits, which may all be slow.
constexpr std::chrono::seconds kRejoinTimeout(60);
constexpr std::chrono::seconds kRemovalPauseMax(30);
// Seconds. Others hold the connections of a process whose machine has failed for two of them.
constexpr int kRefusedAsTwinMax = 6;

// Debian resolves the machine's own name to 127.0.1.1, where a node with another address does not listen.
bool IsOwnHostName(const std::string& resolved, const std::string& own) {
  return resolved == "127.0.1.1" + own.substr(std::min(own.rfind(':'), own.size()));
}

// Each node that got such an address would call itself.
Status CheckCanBeReached(const std::string& address) {
  const Result<HostPort> parsed = ParseHostPort(address);
  if (!parsed || !parsed->IsWildcard()) {
    return Ok();
  }
  return Error(Code::kInvalidArgument,
               fmt::format("other nodes cannot reach a node at {}: start it with --advertise "
                           "HOST:PORT (server.advertise in the configuration)",
                           address));
}

std::string ExplainJoinRefusal(const Error& refusal) {
  return peer::IsClosedPort(refusal)
             ? refusal.message() +
                   ". If a single node runs there, it has no peer port: restart it with --peer "
                   "HOST:PORT (server.peer in the configuration)"
             : refusal.message();
}

std::optional<NodeRecord> DecodeJoiningNode(const std::string& request) {
  const auto reader = DecodeFields<internal::ReadReplicaJoinRequest>(request);
  const auto call = reader ? reader->first : DecodeFields<internal::JoinRequest>(request);
  if (!call || call->peer_address.empty()) {
    return std::nullopt;
  }
  return NodeRecord{.incarnation = call->incarnation,
                    .peer_address = call->peer_address,
                    .http_address = call->http_address,
                    .role = reader ? NodeRecord::Role::kReadReplica : NodeRecord::Role::kFull,
                    .hold = reader ? reader->second : std::vector<std::string>()};
}

std::string EncodeJoinRequest(const internal::JoinRequest& call, const NodeOptions& options) {
  return options.read_replica ? EncodeFields(internal::ReadReplicaJoinRequest(call, options.hold))
                              : EncodeFields(call);
}

Status CheckMayFound(const JoinRound& round, const InitRequest::Terms& terms,
                     const NodeOptions& options) {
  if (options.read_replica) {
    return Error(
        Code::kInvalidArgument,
        "a read replica cannot found a cluster: run `quorate cluster init` on another node");
  }
  QUORATE_TRY(round.MayFound(terms.nodes));
  return terms.unattended ? options.check_no_former_cluster() : Ok();
}

}  // namespace

void Joiner::Register(RpcServer& rpc) {
  rpc.Handle({internal::kJoin}, Pool::kRemote,
             [this](const Call& call) { return AnswerJoin(call.from, call.request); });
  rpc.Handle({internal::kRemoved}, Pool::kRemote, [this](const Call&) {
    NoteRemoved();
    return std::string();
  });
}

Status Joiner::JoinIfNecessary(std::uint64_t incarnation) {
  const std::optional<NodeIdentity>& known = deps_.records.identity();
  // A node that was stopped before it had a copy of the catalog knows no addresses.
  const bool joining = !known || (known->node != NodeId{1} && !deps_.data.bootstrapped());
  if (const auto again = deps_.records.rejoining(); again && (Rejoins() || !HasMeta())) {
    std::vector<std::string> others = again->addresses;
    others.insert(others.end(), deps_.options.join.begin(), deps_.options.join.end());
    QUORATE_TRY(Join(others, again->incarnation));
  } else if (deps_.records.recovery() && !HasMeta()) {
    std::vector<std::string> survivors = deps_.records.recovery()->addresses;
    survivors.insert(survivors.end(), deps_.options.join.begin(), deps_.options.join.end());
    QUORATE_TRY(Join(survivors, incarnation));
  } else if (joining && !deps_.options.join.empty()) {
    QUORATE_TRY(known ? Ok() : CheckCanBeReached(deps_.identity.peer_address()));
    QUORATE_TRY(Join(deps_.options.join, incarnation));
  }
  return Ok();
}

bool Joiner::HasMeta() const {
  return deps_.stores.logs->FindMember(deps_.records.StoredAs(kMetaPartition)).has_value();
}

// Repeated with the same incarnation until it succeeds, so that a lost answer makes no second node. A
// node that has an id already keeps it.
Status Joiner::Join(const std::vector<std::string>& addresses, std::uint64_t incarnation) {
  InitRequest* const init = deps_.records.identity() ? nullptr : deps_.options.init;
  const std::chrono::nanoseconds begun = deps_.env.clock.Monotonic();
  for (;;) {
    // Before the round: of two nodes that found at once, at least one hears of the other.
    const std::optional<InitRequest::Terms> terms = init == nullptr ? std::nullopt : init->Begin();
    std::vector<std::string> entries = addresses;
    if (std::string caller = init == nullptr ? "" : init->caller(); !caller.empty()) {
      entries.push_back(std::move(caller));
    }
    JoinRound round;
    if (const bool joined = QUORATE_TRY(AskAll(entries, incarnation, round)); joined) {
      return Ok();
    }
    if (terms) {
      const Status allowed = CheckMayFound(round, *terms, deps_.options);
      if (allowed) {
        QUORATE_TRY(BootstrapCluster(incarnation));
        bootstrapped_for_ = 1 + round.CountWaiting();
        return Ok();
      }
      init->Answer(allowed.error());
    }
    QUORATE_TRY(deps_.options.on_waiting());
    if (deps_.options.cancelled()) {
      return Error(Code::kCancelled, "the node is stopping");
    }
    if (Rejoins() && deps_.env.clock.Monotonic() - begun > kRejoinTimeout) {
      return Error(
          Code::kUnavailable,
          "this data directory is an old copy or had a damaged log, and the other nodes cannot "
          "readmit this one: most of them must run, with data of their own. If they do, start with "
          "an empty directory and --join. If they never will, see `quorate recover --help`");
    }
    env::Sleep(milliseconds(500));
  }
}

// Returns whether a node has taken this one in.
Result<bool> Joiner::AskAll(const std::vector<std::string>& entries, std::uint64_t incarnation,
                            JoinRound& round) {
  for (const std::string& entry : entries) {
    for (const std::string& address : deps_.options.resolve(entry)) {
      const std::optional<Error> refusal = QUORATE_TRY(Ask(address, incarnation));
      if (!refusal) {
        return true;
      }
      if (peer::IsClosedPort(*refusal) && entry != address &&
          IsOwnHostName(address, deps_.identity.peer_address())) {
        continue;
      }
      round.Add(entry, address, *refusal);
      LogRefusal(address, ExplainJoinRefusal(*refusal));
      if (deps_.options.cancelled()) {  // Each further address may take kJoinTimeout.
        return Error(Code::kCancelled, "the node is stopping");
      }
    }
  }
  return false;
}

// Returns nothing if this node has joined, and otherwise a refusal that may pass.
Result<std::optional<Error>> Joiner::Ask(const std::string& address, std::uint64_t incarnation) {
  const internal::JoinRequest call{.incarnation = incarnation,
                                   .peer_address = deps_.identity.peer_address(),
                                   .http_address = {}};
  const auto result = env::Await<Result<peer::Links::Answer>>([&](auto done) {
    deps_.links.CallAddress(address, std::string(internal::kJoin),
                            EncodeJoinRequest(call, deps_.options), kJoinTimeout, std::move(done));
  });
  const auto answer = result ? DecodeFields<internal::JoinResponse>(result->bytes) : std::nullopt;
  const std::optional<NodeIdentity>& known = deps_.records.identity();
  if (!answer) {
    const Error refusal =
        result ? Error(Code::kInvalidArgument, "its answer cannot be read") : result.error();
    // A node of a cluster tries the others, too: one that was given up may be back at its address.
    if (!known && refusal.code() == Code::kInvalidArgument) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{} refuses to admit this node: {}", address, refusal.message()));
    }
    return std::optional(refusal);
  }
  if (known && !Rejoins() && answer->node != known->node) {
    return Error(Code::kInternal, fmt::format("{} knows this node as node {}, but it is node {}",
                                              address, answer->node.value, known->node.value));
  }
  QUORATE_FAULT("cluster.join_before_identity");
  QUORATE_TRY(
      NoteJoined({.cluster = answer->cluster, .node = answer->node, .incarnation = incarnation}));
  deps_.links.SetIdentity(deps_.identity.ForPeers());
  for (const auto& [node, its_address] : answer->addresses) {
    deps_.links.SetAddress(node, its_address);
  }
  deps_.env.logger.Info("joined a cluster", {{"node", answer->node.value},
                                             {"cluster", HexEncode(answer->cluster)},
                                             {"through", address}});
  return std::optional<Error>();
}

// A node may wait for days, so each address logs only a new reason.
void Joiner::LogRefusal(const std::string& address, const std::string& reason) {
  if (peer::SaysAskedItself(reason) || std::exchange(refusals_[address], reason) == reason) {
    return;
  }
  const bool waits_too = !deps_.records.identity() && peer::SaysNotJoined(reason);
  deps_.env.logger.Warn(
      "cannot join yet",
      {{"address", address},
       {"reason",
        waits_too
            ? "that node waits, too. For a new cluster, run `quorate cluster init` on one node"
            : reason}});
}

Status Joiner::BootstrapCluster(std::uint64_t incarnation) {
  QUORATE_TRY(deps_.records.SaveFirstNode(incarnation, deps_.env.random));
  deps_.links.SetIdentity(deps_.identity.ForPeers());
  deps_.env.logger.Info("founded a cluster",
                        {{"cluster", HexEncode(deps_.records.identity()->cluster)}});
  return Ok();
}

// Until it has joined, it calls itself what it was. So no other cluster takes it in, and its own one does not while another
// machine runs with the same data.
bool Joiner::Rejoins() const {
  const std::optional<Rejoining> joining = deps_.records.rejoining();
  return joining && joining->incarnation != deps_.records.identity()->incarnation;
}

// An old copy of the data is set aside only now: if most nodes had one, `quorate recover` would need it.
Status Joiner::NoteJoined(const NodeIdentity& identity) {
  QUORATE_TRY(deps_.records.SaveCatchingUp(identity));
  if (!Rejoins()) {
    return deps_.records.SaveIdentity(identity);
  }
  const auto storage_ids = QUORATE_TRY(deps_.data.ListStorageIds(*deps_.stores.logs));
  // Find the newest storage id of each partition. The start removes the data that is neither in use
  // nor set aside.
  std::map<PartitionId, StorageId> newest;
  for (const StorageId storage_id : storage_ids) {
    newest.insert_or_assign(PartitionOf(storage_id), storage_id);
  }
  std::map<StorageId, StorageId> replaced;
  for (const StorageId storage_id : storage_ids) {
    const PartitionId partition = PartitionOf(storage_id);
    const StorageId in_use = deps_.records.StoredAs(partition);
    // A later folder without records may be the replica that a lost or older store has forgotten.
    if (storage_id == in_use ||
        (storage_id > in_use && !MayHaveReplica(*deps_.stores.logs, storage_id))) {
      replaced.emplace(storage_id, NextStorageId(newest.at(partition)));
    }
  }
  deps_.events.Add(
      fmt::format("joined again in place of node {}, whose data directory was an old copy or had "
                  "lost data",
                  self().value));
  return deps_.records.SaveRejoined(identity, replaced);
}

Result<std::string> Joiner::AnswerJoin(NodeId from, const std::string& request) {
  std::optional<NodeRecord> call = DecodeJoiningNode(request);
  if (!call) {
    return MalformedCall(internal::kJoin);
  }
  QUORATE_TRY(CheckCanBeReached(deps_.identity.peer_address()));
  QUORATE_TRY(deps_.identity.Announce());
  // A node that rejoins calls with its former id, and keeps its role whatever its options are.
  call->role = deps_.nodes.FindRole(from).value_or(call->role);
  const NodeId node = QUORATE_TRY(deps_.nodes.Join(*call));
  deps_.env.logger.Info("node joined", {{"node", node.value}, {"address", call->peer_address}});
  internal::JoinResponse answer{
      .cluster = deps_.records.identity()->cluster, .node = node, .addresses = {}};
  for (const auto& [id, record] : deps_.nodes.List()) {
    answer.addresses.emplace_back(id, record.peer_address);
  }
  return EncodeFields(answer);
}

// Nodes that a recovery gave up are still listed as members.
void Joiner::FinishRecovery() {
  if (!deps_.records.recovery()) {
    return;
  }
  for (const NodeId node : deps_.records.recovery()->abandoned) {
    const Status removed = deps_.nodes.SetState(node, NodeRecord::State::kRemoved);
    if (!removed && removed.error().code() != Code::kNotFound) {
      deps_.env.logger.Warn("recovery goes on at the next start",
                            {{"node", node.value}, {"reason", removed.error().ToString()}});
      return;
    }
  }
  if (const Status promoted = deps_.nodes.PromoteIfNoFullNode(); !promoted) {
    deps_.env.logger.Warn("recovery goes on at the next start",
                          {{"node", self().value}, {"reason", promoted.error().ToString()}});
    return;
  }
  const std::size_t abandoned = deps_.records.recovery()->abandoned.size();
  const Status forgotten = deps_.records.ForgetRecovery();
  deps_.env.logger.Info("recovered: this is a new cluster",
                        {{"given_up", abandoned}, {"noted", forgotten.has_value()}});
}

// A forgotten option must give no votes to a far node, and an added one must not look as if it had taken them away.
Status Joiner::CheckRole() const {
  using Role = NodeRecord::Role;
  const Role role = deps_.nodes.FindRole(self()).value_or(Role::kFull);
  if (deps_.options.read_replica && role == Role::kFull) {
    return Error(
        Code::kInvalidArgument,
        fmt::format(
            "node {0} has not joined as a read replica: start it without --read-replica. To change "
            "its role, "
            "run `quorate cluster remove-node {0}`, and let it join with an empty data directory",
            self().value));
  }
  if (deps_.options.read_replica && role == Role::kPromoted) {
    deps_.env.logger.Warn("--read-replica is ignored: a recovery has made this a full node", {});
  } else if (!deps_.options.read_replica && role == Role::kReadReplica) {
    deps_.env.logger.Warn("--read-replica is missing: this node stays a read replica", {});
  }
  return Ok();
}

void Joiner::StartOver(NodeId told_by) {
  std::vector<std::string> addresses;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (!peer.address.empty()) {
      addresses.push_back(peer.address);
    }
  }
  deps_.env.logger.Fail(
      "old copy of a data directory: this node starts again, and joins its cluster anew",
      {{"node", self().value}, {"told_by", told_by.value}});
  if (deps_.rollback.StartOver(std::move(addresses))) {
    deps_.options.on_old_copy();
  }
  deps_.options.on_fatal(Error(
      Code::kCorruption,
      fmt::format(
          "this data directory is an old copy: node {} knows that node {} had written more. It has "
          "lost votes and acknowledged entries. Start it again, and it rejoins its cluster",
          told_by.value, self().value)));
}

// Their groups then replace their replicas. Repeated until it succeeds, one call at a time.
Status Joiner::RemoveFormerNodes(const std::function<Status(NodeId)>& remove) {
  const std::optional<Rejoining> joined = deps_.records.rejoining();
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  if (!joined || now < removal_due_) {
    return Ok();
  }
  for (const NodeId node : joined->before) {
    Status removed = RemoveFormerNode(node, remove);
    if (!removed) {
      deps_.env.logger.Info("former node not removed yet",
                            {{"node", node.value}, {"reason", removed.error().ToString()}});
      removal_pause_ = std::min<std::chrono::nanoseconds>(2 * removal_pause_, kRemovalPauseMax);
      removal_due_ = now + removal_pause_;
      return removed;
    }
  }
  // The damaged store was kept for `quorate recover`. Deleting it is safe: a majority has taken this node in
  // and removed the former one, so the groups no longer count on that data.
  QUORATE_TRY(deps_.env.files.RemoveAll(deps_.data.damaged_store()));
  QUORATE_TRY(deps_.env.files.RemoveAll(deps_.data.replaced_stores()));
  return deps_.records.ForgetRejoining();
}

Status Joiner::RemoveFormerNode(NodeId node, const std::function<Status(NodeId)>& remove) {
  const NodeTable::Nodes known = deps_.nodes.List();
  const auto found = known.find(node);
  if (found == known.end() || found->second.state == NodeRecord::State::kRemoved) {
    return Ok();
  }
  if (found->second.peer_address != deps_.identity.peer_address()) {
    deps_.env.logger.Warn("former node not removed: it may run where it was",
                          {{"node", node.value}, {"address", found->second.peer_address}});
    return Ok();
  }
  return remove(node);
}

// Every second. A node that the others refuse gets no entries, so only their refusals can tell it why.
void Joiner::HeedRefusals() {
  const std::vector<peer::PeerState> peers = deps_.links.Peers();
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
    deps_.options.on_fatal(
        Error(Code::kAlreadyExists,
              fmt::format("another process runs as node {}, with a copy of this data directory. To "
                          "add a node, start it with an empty directory and --join",
                          self().value)));
  }
}

void Joiner::NoteRemoved() {
  if (!deps_.nodes.IsRemoved(self())) {
    deps_.env.logger.Info("this node is removed from its cluster, and can be stopped", {});
    deps_.nodes.SetRemovedHere(self());
  }
}

}  // namespace quorate::cluster
