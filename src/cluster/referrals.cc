#include "cluster/referrals.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/bytes.h"
#include "cluster/internal/open_repository.h"
#include "cluster/internal/refer_call.h"
#include "cluster/replica_ids.h"
#include "cluster/tickets.h"

namespace quorate::cluster {
namespace {

// The other node may have to open its replica.
constexpr std::chrono::seconds kPatience(5);
constexpr std::size_t kAnsweredMax = 10'000;

class ReferredRepository final : public Elsewhere {
 public:
  ReferredRepository(Referrals& referrals, std::string name)
      : referrals_(referrals), name_(std::move(name)) {}

  void Refer(const std::string& client, const std::vector<NodeId>& failed,
             Callback<Result<Referral>> done) const override {
    referrals_.Ask(name_, client, failed, std::move(done));
  }
  bool IsAlive(NodeId node) const override { return referrals_.IsAlive(node); }

 private:
  Referrals& referrals_;
  const std::string name_;
};

}  // namespace

const Elsewhere* ElsewhereOf(const Error& error) {
  return dynamic_cast<const Elsewhere*>(error.detail());
}

Repositories::FindDone Referrals::Wrap(const std::string& name, Repositories::FindDone done) {
  return [this, name, done = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
    if (found && deps_.lagging.Lags((*found)->partition())) {
      found = internal::NoReplicaHere();
    }
    if (!found && internal::IsNoReplica(found.error())) {
      found =
          std::move(found).error().WithDetail(std::make_shared<ReferredRepository>(*this, name));
    }
    std::move(done)(std::move(found));
  };
}

void Referrals::Ask(const std::string& name, const std::string& client,
                    const std::vector<NodeId>& failed, Callback<Result<Referral>> done) {
  auto asking = std::make_shared<Asking>();
  asking->name = name;
  asking->request = EncodeFields(internal::ReferCall{.repository = name, .client = client});
  asking->nodes = NodesFor(name, failed);
  asking->done = std::move(done);
  AskNext(asking);
}

// The first members are only where the group began, so all other nodes are asked after them.
std::deque<NodeId> Referrals::NodesFor(const std::string& name,
                                       const std::vector<NodeId>& failed) const {
  std::vector<NodeId> likely;
  if (const std::optional<DirectoryRecord> record = deps_.directory.Find(name)) {
    likely = NodesOf(record->first_members);
  }
  {
    const MutexLock lock(mutex_);
    if (const auto found = answered_.find(name); found != answered_.end()) {
      likely.insert(likely.begin(), found->second);
    }
  }
  std::deque<NodeId> nodes;
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.state != NodeRecord::State::kRemoved && deps_.links.IsAlive(node) &&
        std::ranges::count(failed, node) == 0) {
      nodes.push_back(node);
    }
  }
  std::ranges::stable_sort(nodes, {}, [&likely](NodeId node) {
    return std::ranges::find(likely, node) - likely.begin();
  });
  return nodes;
}

void Referrals::AskNext(const std::shared_ptr<Asking>& asking) {
  if (stopping_ || asking->nodes.empty()) {
    std::move(asking->done)(
        Error(Code::kUnavailable,
              fmt::format("this node has no replica of {}, and no node that has one answers",
                          asking->name)));
    return;
  }
  const NodeId node = asking->nodes.front();
  asking->nodes.pop_front();
  deps_.links.Call(node, peer::Channel::kCalls, std::string(internal::kRefer), asking->request,
                   kPatience, [this, node, asking](Result<std::string> result) {
                     auto answer =
                         result ? DecodeFields<internal::ReferAnswer>(*result) : std::nullopt;
                     if (answer) {
                       Remember(asking->name, node);
                       const std::string& address = answer->http_address;
                       const std::size_t end = std::min(address.find('#'), address.size());
                       std::move(asking->done)(Referral{
                           .node = node,
                           .http_address = address.substr(0, end),
                           .certificate = address.substr(std::min(end + 1, address.size())),
                           .ticket = std::move(answer->ticket)});
                     } else if (!result && result.error().code() == Code::kNotFound) {
                       std::move(asking->done)(std::move(result).error());  // Deleted just now.
                     } else {
                       AskNext(asking);
                     }
                   });
}

void Referrals::Remember(const std::string& name, NodeId node) {
  const MutexLock lock(mutex_);
  if (answered_.size() >= kAnsweredMax) {
    answered_.clear();
  }
  answered_.insert_or_assign(name, node);
}

void Referrals::Answer(const std::string& request, Callback<Result<std::string>> answer) {
  const auto call = DecodeFields<internal::ReferCall>(request);
  if (!call) {
    std::move(answer)(Error(Code::kInvalidArgument, "the call refer cannot be read"));
    return;
  }
  Find(call->repository, [this, client = call->client, answer = std::move(answer)](
                             const Result<std::shared_ptr<Repository>>& found) mutable {
    std::move(answer)(found ? Admit(**found, std::move(client)) : found.error());
  });
}

Result<std::string> Referrals::Admit(Repository& repository, std::string client) {
  const Referral self = deps_.self();
  if (self.http_address.empty()) {
    return Error(Code::kUnavailable, "the node is starting");
  }
  if (deps_.lagging.Lags(repository.partition())) {
    return internal::NoReplicaHere();
  }
  internal::ReferAnswer answer{.http_address = self.http_address, .ticket = {}};
  if (!self.certificate.empty()) {
    answer.http_address += "#" + self.certificate;
  }
  std::string random;
  AppendBigEndian64(random, deps_.random.Next());
  AppendBigEndian64(random, deps_.random.Next());
  answer.ticket = HexEncode(random);
  dynamic_cast<Tickets&>(repository).Issue(answer.ticket, std::move(client));
  return EncodeFields(answer);
}

std::optional<std::string> RedeemTicket(Repository& repository, std::string_view ticket) {
  return dynamic_cast<Tickets&>(repository).Redeem(ticket);
}

// The node that asks may have heard of the repository earlier.
void Referrals::Find(const std::string& name, Repositories::FindDone done) {
  if (deps_.directory.Find(name)) {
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

}  // namespace quorate::cluster
