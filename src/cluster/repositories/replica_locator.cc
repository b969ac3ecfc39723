#include "cluster/repositories/replica_locator.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "base/bytes.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/tickets.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/refer_call.h"
#include "proto/refer.pb.h"

namespace quorate::cluster {
namespace {

// The other node may have to open its replica.
constexpr std::chrono::seconds kLocatorTimeout(5);
constexpr std::size_t kPreferredMax = 10'000;
// A disk is better than one that hangs if it is so many times faster. Two that stall together differ a little,
// because reports take time.
constexpr int kTimesFaster = 4;
constexpr int kAvoidedDelay = 4;  // Of a ForwardingRank: 160 ms.

class ReferredRepository final : public NoLocalReplica {
 public:
  // `damage` is the answer if no other node has a replica that serves.
  ReferredRepository(ReplicaLocator& referrals, std::string name, std::optional<Error> damage,
                     ReplicaLocator::Wish wish = {})
      : referrals_(referrals), name_(std::move(name)), damage_(std::move(damage)), wish_(wish) {}

  void Refer(const ReferredClient& client, Preference preference, const std::vector<NodeId>& failed,
             Callback<Result<Referral>> done) const override {
    referrals_.Ask(
        name_, client, failed, {wish_.only, wish_.first, preference},
        [damage = damage_, done = std::move(done)](Result<Referral> referral) mutable {
          const bool none = !referral && referral.error().code() == Code::kUnavailable;
          std::move(done)(none && damage ? Result<Referral>(*damage) : std::move(referral));
        });
  }
  std::optional<Referral> ReferAtOnce(const ReferredClient& client,
                                      Preference preference) const override {
    return referrals_.Sign(name_, client, {wish_.only, wish_.first, preference});
  }
  void NoteLeader(NodeId leader) const override { referrals_.Prefer(name_, leader); }
  bool IsAlive(NodeId node) const override { return referrals_.IsAlive(node); }

 private:
  ReplicaLocator& referrals_;
  const std::string name_;
  const std::optional<Error> damage_;
  const ReplicaLocator::Wish wish_;
};

struct ReferQuestion {
  std::string repository;
  ReferredClient client;
};

std::optional<ReferQuestion> DecodeQuestion(std::string_view method, const std::string& bytes) {
  if (method == internal::kRefer) {
    const auto call = DecodeFields<internal::ReferCall>(bytes);
    return call ? std::optional(ReferQuestion{call->repository, {.actor = call->client}})
                : std::nullopt;
  }
  proto::ReferRequest request;
  if (!request.ParseFromString(bytes)) {
    return std::nullopt;
  }
  return ReferQuestion{request.repository(), {request.actor(), request.caller()}};
}

std::string NewTicketSecret(env::Random& random) {
  std::string secret;
  AppendBigEndian64(secret, random.Next());
  AppendBigEndian64(secret, random.Next());
  return secret;
}

}  // namespace

const NoLocalReplica* NoLocalReplicaOf(const Error& error) {
  return dynamic_cast<const NoLocalReplica*>(error.detail());
}

FindDone ReplicaLocator::Wrap(const std::string& name, FindDone done) {
  return [this, name, done = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
    if (found && deps_.lagging.Lags((*found)->partition())) {
      found = internal::NoReplicaHere();
    }
    const bool fenced =
        !found && found.error().code() == Code::kCorruption && !deps_.links.Peers().empty();
    if (fenced || (!found && internal::IsNoReplica(found.error()))) {
      auto detail = std::make_shared<ReferredRepository>(
          *this, name, fenced ? std::optional(found.error()) : std::nullopt);
      found = std::move(found).error().WithDetail(std::move(detail));
    }
    std::move(done)(std::move(found));
  };
}

Error ReplicaLocator::Elsewhere(Error reason, const std::string& name, NodeId first) {
  if (std::ranges::none_of(deps_.links.Peers(), &peer::PeerState::alive)) {
    return reason;
  }
  auto detail = std::make_shared<ReferredRepository>(*this, name, reason, Wish{.first = first});
  return std::move(reason).WithDetail(std::move(detail));
}

// Nodes may share their storage, or sync the same large pack. Requests then wait, rather than fail everywhere.
Status ReplicaLocator::CheckStall() const {
  const auto is_better = [this](const HealthReport& other) {
    return !other.hung_disk &&
           (!other.slow_log || kTimesFaster * other.sync_time < deps_.disk_stalls.SyncTime());
  };
  const Status answers = deps_.disk_stalls.Check();
  return answers || std::ranges::none_of(deps_.peers.ListReports(), is_better) ? Ok() : answers;
}

Status ReplicaLocator::CheckMayLead(const std::string& name) {
  if (!deps_.is_read_replica) {
    return Ok();
  }
  Error reason(Code::kUnavailable,
               "this node is a read replica, and reaches no voter that can do this");
  auto detail = std::make_shared<ReferredRepository>(*this, name, reason);
  return std::move(reason).WithDetail(std::move(detail));
}

// Without another node, the request waits for the disk here, or gets its refusal.
Status ReplicaLocator::CheckDisks(bool creates, const std::string& name) {
  QUORATE_TRY(creates ? CheckMayLead(name) : Ok());
  Status disks = CheckStall();
  if (disks && creates) {
    disks = deps_.guard.Check();
  }
  if (disks) {
    return disks;
  }
  Error referred = Elsewhere(std::move(disks).error(), name);
  return NoLocalReplicaOf(referred) == nullptr ? Ok() : Status(std::move(referred));
}

std::unique_ptr<const NoLocalReplica> ReplicaLocator::OnlyAt(std::string name, NodeId node) {
  if (deps_.peers.RankOf(node).risk == ForwardingRank::Risk::kFails) {
    return nullptr;
  }
  return std::make_unique<ReferredRepository>(*this, std::move(name), std::nullopt,
                                              Wish{.only = node});
}

bool ReplicaLocator::IsAlive(NodeId node) const {
  const std::optional<HealthReport> report = deps_.peers.FindReport(node);
  const bool hangs = report && report->hung_disk &&
                     kTimesFaster * deps_.disk_stalls.SyncTime() < report->sync_time;
  return !hangs && deps_.links.IsAlive(node);
}

void ReplicaLocator::Ask(const std::string& name, const ReferredClient& client,
                         const std::vector<NodeId>& failed, const Wish& wish,
                         Callback<Result<Referral>> done) {
  auto asking = std::make_shared<Asking>();
  asking->name = name;
  proto::ReferRequest request;
  request.set_repository(name);
  request.set_actor(client.actor);
  request.set_caller(client.caller);
  asking->request = request.SerializeAsString();
  asking->nodes = NodesFor(name, failed, wish);
  std::erase_if(asking->nodes,
                [only = wish.only](NodeId node) { return only != NodeId{} && node != only; });
  asking->done = std::move(done);
  AskNext(asking);
}

// The members may have changed since the catalog heard of them, so all other nodes are asked after them.
std::deque<NodeId> ReplicaLocator::NodesFor(const std::string& name,
                                            const std::vector<NodeId>& failed,
                                            const Wish& wish) const {
  std::vector<NodeId> likely;
  const std::optional<PartitionId> partition = deps_.catalog.Resolve(name);
  if (const auto record = partition ? deps_.catalog.Find(*partition) : std::nullopt) {
    const std::optional<GroupDescriptor> descriptor = deps_.descriptors.Find(record->partition);
    likely = NodesOf(descriptor ? descriptor->voters : record->first_members);
  }
  const std::set<NodeId> voters(likely.begin(), likely.end());
  if (wish.first != NodeId{}) {
    likely = {wish.first};
  } else {
    const MutexLock lock(mutex_);
    if (const auto found = preferred_.find(name); found != preferred_.end()) {
      std::erase(likely, found->second);
      likely.insert(likely.begin(), found->second);
    }
  }
  // Not in turns: a clone makes three requests, and the costly one would always go to the same node.
  for (std::size_t left = likely.size(); wish.preference == Preference::kAny && left > 1; --left) {
    std::swap(likely[left - 1], likely[deps_.random.Next() % left]);
  }
  std::deque<NodeId> nodes;
  for (const auto& [node, record] : deps_.nodes.List()) {
    // A read replica would pass some requests on, and its port for clients may be closed to other nodes.
    // After a recovery it may have the only replica.
    if (record.state != NodeRecord::State::kRemoved &&
        (!record.is_read_replica() || voters.contains(node)) && deps_.links.IsAlive(node) &&
        std::ranges::count(failed, node) == 0) {
      nodes.push_back(node);
    }
  }
  std::map<NodeId, ForwardingRank> ranks;  // The table may change during the sort.
  std::set<NodeId> avoided;  // Asking the others costs less, and they may have become members.
  for (const NodeId node : nodes) {
    ranks.emplace(node, deps_.peers.RankOf(node));
    if (ranks.at(node).delay >= kAvoidedDelay &&
        deps_.peers.FitnessOf(node) >= Fitness::kHandicapped) {
      avoided.insert(node);
    }
  }
  std::ranges::stable_sort(nodes, {}, [&](NodeId node) {
    const auto place = std::ranges::find(likely, node);
    return std::tuple(place == likely.end() || avoided.contains(node), ranks.at(node),
                      place - likely.begin());
  });
  return nodes;
}

void ReplicaLocator::AskNext(const std::shared_ptr<Asking>& asking) {
  if (stopping_ || asking->nodes.empty()) {
    // All replicas may be damaged, each in another place.
    if (const std::optional<PartitionId> partition = deps_.catalog.Resolve(asking->name)) {
      deps_.lagging.NoteNoOtherServes(*partition);
    }
    std::move(asking->done)(
        Error(Code::kUnavailable,
              fmt::format("this node has no replica of {}, and no node that has one answers",
                          asking->name)));
    return;
  }
  const NodeId node = asking->nodes.front();
  asking->nodes.pop_front();
  deps_.links.Call(
      node, peer::Channel::kCalls, std::string(internal::kReferCaller), asking->request,
      kLocatorTimeout, [this, node, asking](Result<std::string> result) {
        if (auto referral = TakeAnswer(*asking, node, result)) {
          std::move(asking->done)(*std::move(referral));
        } else if (!result && result.error().code() == Code::kNotFound && !asking->name.empty()) {
          std::move(asking->done)(std::move(result).error());  // Deleted just now.
        } else {
          AskNext(asking);
        }
      });
}

std::optional<Referral> ReplicaLocator::TakeAnswer(const Asking& asking, NodeId node,
                                                   const Result<std::string>& answer) {
  const auto response = internal::ParseResponse<proto::ReferResponse>(answer);
  if (!response) {
    const MutexLock lock(mutex_);
    known_.erase(node);  // The node gets no request unasked until it serves again.
    return std::nullopt;
  }
  Prefer(asking.name, response->leader() != 0 ? NodeId{response->leader()} : node);
  Referral referral{.node = node,
                    .http_address = response->http_address(),
                    .certificate = response->certificate(),
                    .ticket = response->ticket()};
  TicketSigner signer(deps_.self().node, response->ticket_key(),
                      std::chrono::nanoseconds(response->clock_nanos()) - deps_.clock.Monotonic());
  const MutexLock lock(mutex_);
  known_.insert_or_assign(node, Known{.referral = referral, .signer = std::move(signer)});
  return referral;
}

std::optional<Referral> ReplicaLocator::Sign(const std::string& name, const ReferredClient& client,
                                             const Wish& wish) {
  const std::optional<PartitionId> partition = deps_.catalog.Resolve(name);
  const std::deque<NodeId> nodes =
      wish.only != NodeId{} ? std::deque{wish.only} : NodesFor(name, {}, wish);
  if (stopping_ || !partition || nodes.empty() || !IsAlive(nodes.front())) {
    return std::nullopt;
  }
  const MutexLock lock(mutex_);
  const auto known = known_.find(nodes.front());
  if (known == known_.end()) {
    return std::nullopt;
  }
  Referral referral = known->second.referral;
  referral.ticket = known->second.signer.Sign(client, *partition, deps_.clock.Monotonic());
  referral.is_signed = true;
  return referral;
}

// A key counts only while its node could also ask for a ticket. So it ends when the node leaves the cluster.
std::optional<ReferredClient> ReplicaLocator::Redeem(std::string_view ticket) {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  if (auto redeemed = signed_tickets_.Redeem(ticket, now);
      redeemed && deps_.links.Reaches(redeemed->signer)) {
    return std::move(redeemed->client);
  }
  return tickets_.Redeem(ticket, now);
}

void ReplicaLocator::Prefer(const std::string& name, NodeId node) {
  if (node == NodeId{}) {
    return;
  }
  const MutexLock lock(mutex_);
  if (preferred_.size() >= kPreferredMax) {
    preferred_.clear();
  }
  preferred_.insert_or_assign(name, node);
}

void ReplicaLocator::Answer(const Call& call, Callback<Result<std::string>> answer) {
  const std::optional<ReferQuestion> question = DecodeQuestion(call.method, call.request);
  if (!question) {
    std::move(answer)(Error(Code::kInvalidArgument, "the call refer cannot be read"));
    return;
  }
  // A node that would pass the request on takes none.
  const bool is_nameless = question->repository.empty();
  if (const Status disks = CheckDisks(/*creates=*/is_nameless, ""); !disks || is_nameless) {
    const Result<Referral> referral = disks ? Issue(tickets_, question->client)
                                            : Error(Code::kUnavailable, disks.error().message());
    std::move(answer)(EncodeAnswer(call.method, call.from, referral, NodeId{}));
    return;
  }
  Find(question->repository,
       [this, method = std::string(call.method), from = call.from, client = question->client,
        answer = std::move(answer)](const Result<std::shared_ptr<Repository>>& found) mutable {
         const Result<Referral> referral =
             found ? Admit(**found, std::move(client)) : found.error();
         const NodeId leader = found ? NodeOf((*found)->transactions().members().leader) : NodeId{};
         std::move(answer)(EncodeAnswer(method, from, referral, leader));
       });
}

Result<std::string> ReplicaLocator::EncodeAnswer(std::string_view method, NodeId to,
                                                 const Result<Referral>& referral, NodeId leader) {
  QUORATE_TRY(referral);
  if (method == internal::kRefer) {
    const std::string tls = referral->certificate.empty() ? "" : "#" + referral->certificate;
    return EncodeFields(internal::ReferAnswer{referral->http_address + tls, referral->ticket});
  }
  proto::ReferResponse response;
  response.set_http_address(referral->http_address);
  response.set_certificate(referral->certificate);
  response.set_ticket(referral->ticket);
  response.set_ticket_key(signed_tickets_.GrantKey(to, NewTicketSecret(deps_.random)));
  response.set_clock_nanos(deps_.clock.Monotonic().count());
  response.set_leader(leader.value);
  return response.SerializeAsString();
}

Result<Referral> ReplicaLocator::Admit(Repository& repository, ReferredClient client) {
  if (deps_.lagging.Lags(repository.partition())) {
    return internal::NoReplicaHere();
  }
  return Issue(dynamic_cast<Tickets&>(repository), std::move(client));
}

Result<Referral> ReplicaLocator::Issue(Tickets& tickets, ReferredClient client) {
  Referral self = deps_.self();
  if (self.http_address.empty()) {
    return Error(Code::kUnavailable, "the node is starting");
  }
  self.ticket = HexEncode(NewTicketSecret(deps_.random));
  tickets.Issue(self.ticket, std::move(client), deps_.clock.Monotonic());
  return self;
}

std::optional<ReferredClient> RedeemTicket(Repository& repository, std::string_view ticket,
                                           std::chrono::nanoseconds now) {
  return dynamic_cast<Tickets&>(repository).Redeem(ticket, now);
}

// The node that asks may have heard of the repository earlier.
void ReplicaLocator::Find(const std::string& name, FindDone done) {
  if (deps_.catalog.Resolve(name)) {
    deps_.repositories.Find(name, std::move(done));
    return;
  }
  deps_.meta.ReadSnapshot(
      [this, name, done = std::move(done)](const Result<txn::Snapshot>& current) mutable {
        if (current) {
          deps_.repositories.Find(name, std::move(done));
        } else {
          deps_.repositories.Refuse(std::move(done), current.error());
        }
      });
}

void ReplicaLocator::Register(RpcServer& rpc) {
  rpc.HandleLater({internal::kRefer, internal::kReferCaller}, Pool::kNone,
                  [this, &rpc](const Call& call, Respond respond) {
                    Answer(call, [ticket = rpc.tasks().Enter(), respond = std::move(respond)](
                                     Result<std::string> response) mutable {
                      const TaskGroup::Ticket held = std::move(ticket);
                      std::move(respond)(std::move(response));
                    });
                  });
}

}  // namespace quorate::cluster
