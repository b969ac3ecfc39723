#include "cluster/replication/catalog_notices.h"

#include <chrono>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "cluster/common/replica_ids.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::milliseconds kFoundTimeout(2000);

}  // namespace

void CatalogNotices::Register(RpcServer& rpc) {
  rpc.HandleLater({internal::kWaitApplied}, Pool::kNone, [this](const Call&, Respond respond) {
    deps_.meta.ReadSnapshot(
        [respond = std::move(respond)](const Result<txn::Snapshot>& current) mutable {
          std::move(respond)(EmptyResponse(current ? Ok() : Status(current.error())));
        });
  });
  rpc.HandleLater({internal::kBootstrapGroup}, Pool::kNone,
                  [this](const Call& call, Respond respond) {
                    AnswerBootstrapGroup(call.request, std::move(respond));
                  });
  rpc.HandleLater({internal::kBootstrap}, Pool::kStorage,
                  [this](const Call& call, Respond respond) {
                    AnswerBootstrap(call.request, std::move(respond));
                  });
}

void CatalogNotices::BootstrapOnPeers(const std::string& name, const CatalogRecord& record,
                                      Callback<> done) {
  std::vector<NodeId> others = NodesOf(record.first_members);
  std::erase(others, deps_.self);
  // A fork needs the replicas for its objects.
  if (record.is_unfinished_fork()) {
    TellOfRepository(name, others, record.first_members.size() / 2, std::move(done));
    return;
  }
  const Position committed = deps_.catalog.newest_change();
  proto::BootstrapGroupRequest request;
  request.set_partition(record.partition.value);
  request.set_committed_lsn(committed.lsn.value);
  request.set_committed_term(committed.term.value);
  for (const NodeId node : others) {
    deps_.links.Call(node, peer::Channel::kCalls, std::string(internal::kBootstrapGroup),
                     request.SerializeAsString(), kFoundTimeout, [](const Result<std::string>&) {});
  }
  std::move(done)();
}

void CatalogNotices::DeletedElsewhere(const std::string& name, Callback<> done) {
  std::vector<NodeId> others;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (deps_.links.Reaches(peer.node) && !deps_.health.Of(peer.node).hung_disk) {
      others.push_back(peer.node);
    }
  }
  TellOfRepository(name, others, others.size(), std::move(done));
}

// The catalog has another record of the repository, or none, since before this call. Runs `done` when
// `needed` of the nodes have opened it, or all have answered.
void CatalogNotices::TellOfRepository(const std::string& name, const std::vector<NodeId>& nodes,
                                      std::size_t needed, Callback<> done) {
  if (nodes.empty()) {
    std::move(done)();
    return;
  }
  const std::string request = EncodeFields(internal::BootstrapRequest{name});
  struct Waiting {
    Mutex mutex{};
    std::size_t answers;  // That are to come.
    std::size_t needed;
    Callback<> done;
  };
  const auto waiting = std::make_shared<Waiting>();
  waiting->answers = nodes.size();
  waiting->needed = needed;
  waiting->done = std::move(done);
  const auto answered = [waiting](const Result<std::string>& result) {
    Callback<> proceed;
    {
      const MutexLock lock(waiting->mutex);
      --waiting->answers;
      waiting->needed -= result && waiting->needed > 0 ? 1 : 0;
      if (waiting->needed == 0 || waiting->answers == 0) {
        proceed = std::exchange(waiting->done, nullptr);
      }
    }
    if (proceed != nullptr) {
      std::move(proceed)();
    }
  };
  for (const NodeId node : nodes) {
    deps_.links.Call(node, peer::Channel::kCalls, std::string(internal::kBootstrap), request,
                     kFoundTimeout, answered);
  }
}

std::vector<NodeId> CatalogNotices::ShareCatalog() {
  std::vector<NodeId> missed;
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (node != deps_.self && record.state != NodeRecord::State::kRemoved &&
        !(deps_.links.Reaches(node) && WaitUntilApplied(node))) {
      missed.push_back(node);
    }
  }
  return missed;
}

bool CatalogNotices::WaitUntilApplied(NodeId node) {
  internal::Answers answers =
      internal::CallAll(deps_.links, {node}, internal::kWaitApplied, "", kFoundTimeout);
  return internal::AwaitAnswer(answers.at(node), [&] { return deps_.health.Of(node).hung_disk; })
      .has_value();
}

// The catalog's entry was committed before the call. This node may have to wait for it.
void CatalogNotices::AnswerBootstrap(const std::string& request, Respond respond) {
  const auto call = DecodeFields<internal::BootstrapRequest>(request);
  if (!call) {
    std::move(respond)(MalformedCall(internal::kBootstrap));
    return;
  }
  BootstrapWhenCurrent([this, name = *call] { return deps_.catalog.Find(name); },
                       std::move(respond));
}

// This node usually has the catalog's entry, and only lacks the news that it is committed.
void CatalogNotices::AnswerBootstrapGroup(const std::string& request, Respond respond) {
  proto::BootstrapGroupRequest call;
  if (!call.ParseFromString(request)) {
    std::move(respond)(MalformedCall(internal::kBootstrapGroup));
    return;
  }
  const auto find = [this, id = PartitionId{call.partition()}] { return deps_.catalog.Find(id); };
  deps_.meta.ReadKnown(
      [this, ticket = deps_.tasks.Enter(), find,
       respond = std::move(respond)](const Result<txn::Snapshot>& known) mutable {
        const TaskGroup::Ticket held = std::move(ticket);
        if (!known) {
          std::move(respond)(known.error());
        } else if (find()) {
          BootstrapSoon(find, std::move(respond));
        } else {
          BootstrapWhenCurrent(find, std::move(respond));
        }
      },
      {.lsn = Lsn{call.committed_lsn()}, .term = Term{call.committed_term()}});
}

void CatalogNotices::BootstrapWhenCurrent(FindRecord find, Respond respond) {
  deps_.meta.ReadSnapshot(
      [this, ticket = deps_.tasks.Enter(), find = std::move(find),
       respond = std::move(respond)](const Result<txn::Snapshot>& current) mutable {
        const TaskGroup::Ticket held = std::move(ticket);
        if (current) {
          BootstrapSoon(std::move(find), std::move(respond));
        } else {
          std::move(respond)(current.error());
        }
      });
}

void CatalogNotices::BootstrapSoon(FindRecord find, Respond respond) {
  deps_.tasks.Post(deps_.env.storage,
                   [this, find = std::move(find), respond = std::move(respond)]() mutable {
                     const std::optional<CatalogRecord> record = find();
                     if (!record) {
                       std::move(respond)(Error(Code::kNotFound, "the repository was deleted"));
                       return;
                     }
                     deps_.provisioner.Bootstrap(
                         *record, [respond = std::move(respond)](const Status& opened) mutable {
                           std::move(respond)(EmptyResponse(opened));
                         });
                   });
}

}  // namespace quorate::cluster
