#include "sim/cluster/requests.h"

#include <thread>
#include <utility>
#include <vector>

#include "cluster/common/replica_ids.h"
#include "objects/lfs_store.h"
#include "service/fetch/ref_answers.h"
#include "service/forwarder.h"
#include "service/read_repository.h"
#include "service/route.h"
#include "service/testing/memory_client.h"
#include "txn/commit_lfs_files.h"

namespace quorate::sim {
namespace {

// One request at one node.
class MemoryDispatcher final : private service::ReplicaRequest {
 public:
  using Forward = std::function<Status(const Error& elsewhere)>;

  MemoryDispatcher(NodeLife& life, const SimulatedRequest& request,
                   const service::RequestContext& context, Forward forward)
      : life_(life), request_(request), context_(context), forward_(std::move(forward)) {}

  Status Run() {
    return service::CoroutineRunner().Run(
        service::ServeAtReplica(life_.node(), context_, name_, request_.effect, *this));
  }

 private:
  Awaitable<Result<service::RepositoryHandle>> Find() override { co_return request_.find(life_); }
  Awaitable<Status> ServeHere(service::RepositoryHandle open) override {
    name_ = open->name();
    const Status served = request_.serve({.life = life_, .open = open, .context = context_});
    co_return life_.dead() ? Error(Code::kOutcomeUnknown, "the node is dead") : served;
  }
  Awaitable<Status> PassOn(Error elsewhere) override { co_return forward_(elsewhere); }
  bool Rewind() override { return !life_.dead(); }

  NodeLife& life_;
  const SimulatedRequest& request_;
  const service::RequestContext& context_;
  const Forward forward_;
  std::string name_;
};

// A forwarded request meets the cuts and delays of the links between the nodes.
class MemoryForwarder final : public service::Forwarder {
 public:
  MemoryForwarder(const RunState& place, NodeLife& from, const cluster::NoLocalReplica& elsewhere,
                  const SimulatedRequest& request, service::RequestContext context)
      : Forwarder(elsewhere, {.actor = context.actor}, request.effect, from.logger()),
        place_(place),
        from_(from),
        request_(request),
        context_(std::move(context)) {
    context_.forwarded_transaction = from.node().meta().NewTransactionId().bytes;
  }

  const Status& answer() const { return answer_; }

 private:
  Awaitable<Status> SendTo(cluster::Referral referral) override { co_return Exchange(referral); }
  bool CanResend() const override { return true; }

  static bool Travel(const peer::MemoryNetwork& network, NodeLife& from, NodeLife& to) {
    const auto delay =
        network.FindDelay(from.world().options.peer_address, to.world().options.peer_address);
    std::this_thread::sleep_for(delay.value_or(std::chrono::milliseconds(0)));
    return delay && !from.dead() && !to.dead();
  }

  // Returns the leader that the node knows. Nothing: it refuses the signed ticket.
  std::optional<NodeId> Accept(NodeLife& to, const std::string& ticket) const {
    const std::optional<cluster::ReferredClient> redeemed =
        to.node().membership().RedeemTicket(ticket);
    const Result<service::RepositoryHandle> open = request_.find(to);
    if (!redeemed || !open || (*open)->partition() != redeemed->signed_for) {
      return std::nullopt;
    }
    return cluster::NodeOf((*open)->transactions().members().leader);
  }

  // For one request in eight, by the random end of its id.
  bool KeptConnectionBreaks() const {
    return context_.forwarded_transaction.value_or("1").back() % 8 == 0;
  }

  Status Exchange(const cluster::Referral& referral) {
    const std::string& name = referral.http_address;
    const RunState::Nodes nodes = place_.nodes();
    const auto node = std::ranges::find(nodes, name, &SimulatedNode::name);
    const std::shared_ptr<NodeLife> to = node == nodes.end() ? nullptr : (*node)->life();
    if (to == nullptr || !Travel((*node)->network(), from_, *to)) {
      return Error(Code::kUnavailable, name + " cannot be reached");
    }
    const std::optional<NodeId> leader =
        referral.is_signed ? Accept(*to, referral.ticket) : NodeId{};
    if (!leader) {
      return Error(Code::kUnavailable, name + " refuses the ticket");
    }
    NoteBegun();
    context_.may_be_committed = policy().may_be_committed();
    answer_ = MemoryDispatcher(*to, request_, context_, [](const Error& elsewhere) {
                return elsewhere;
              }).Run();
    if (!Travel((*node)->network(), *to, from_) || (referral.is_signed && KeptConnectionBreaks())) {
      return Error(Code::kOutcomeUnknown, name + " has not answered");
    }
    NoteAccepted(*leader);
    if (!answer_ && cluster::NoLocalReplicaOf(answer_.error()) != nullptr) {
      answer_ = Error(Code::kUnavailable, name + ": " + answer_.error().message());
      return answer_;
    }
    return Ok();
  }

  const RunState& place_;
  NodeLife& from_;
  const SimulatedRequest& request_;
  service::RequestContext context_;
  Status answer_ = Ok();
};

class PausingGate final : public service::PushGate {
 public:
  explicit PausingGate(std::chrono::milliseconds pause) : pause_(pause) {}

  void Allow(const git::PushRequest& /*request*/,
             std::shared_ptr<objects::QuarantineReader> /*objects*/,
             Callback<Answer> done) override {
    Confirm(std::move(done));
  }
  void Confirm(Callback<Answer> done) override { std::move(done)(Answer{.allowed = true}); }
  Status Stage(txn::Transaction& /*transaction*/) override {
    std::this_thread::sleep_for(pause_);
    return Ok();
  }

 private:
  const std::chrono::milliseconds pause_;
};

}  // namespace

Status SendRequest(const RunState& place, NodeLife& through, const SimulatedRequest& request) {
  const service::RequestContext context{.caller = {.unrestricted = true}, .actor = "story"};
  Status answer = Ok();  // Of another node.
  const auto forward = [&](const Error& elsewhere) -> Status {
    MemoryForwarder forwarder(place, through, *cluster::NoLocalReplicaOf(elsewhere), request,
                              context);
    QUORATE_TRY(service::CoroutineRunner().Run(forwarder.Run()));
    answer = forwarder.answer();
    return Ok();
  };
  QUORATE_TRY(MemoryDispatcher(through, request, context, forward).Run());
  return answer;
}

Result<service::RepositoryHandle> ServeFind(NodeLife& life, const std::string& name) {
  return service::CoroutineRunner().Run(service::FindRepository(life.services(), name));
}

Result<std::optional<git::ObjectId>> ServeLsRefs(const ServedRequest& request) {
  constexpr std::size_t kIdDigits = 40;
  const service::Services& services = request.life.services();
  QUORATE_TRY(service::CoroutineRunner().Run(
      service::ReadAdvertisement(services, *request.open, git::Service::kUploadPack,
                                 git::ProtocolVersion::kV2, /*may_compress=*/false)));
  const git::LsRefsRequest command{.prefixes = {kBranch}};
  service::ListingReader listing = QUORATE_TRY(
      service::CoroutineRunner().Run(service::ReadLsRefs(services, *request.open, command)));
  const std::string_view text = listing.Next();
  const std::size_t end = text.find(std::string(" ") + kBranch);
  if (end == std::string_view::npos) {
    return std::optional<git::ObjectId>();
  }
  return std::optional(
      *git::ObjectId::FromHex(git::ObjectFormat::kSha1, text.substr(end - kIdDigits, kIdDigits)));
}

Status ServeUpload(const ServedRequest& request, const std::string& lfs_bytes) {
  cluster::Repository& open = *request.open;
  QUORATE_TRY(request.life.node().repositories().CheckWritable(open));
  const auto receiver = open.objects().lfs().NewReceiver(Sha256(lfs_bytes), lfs_bytes.size());
  QUORATE_TRY(receiver->Write(lfs_bytes));
  std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
  files.push_back(QUORATE_TRY(receiver->Finish()));
  QUORATE_TRY(txn::CommitLfsFiles(open.transactions(), open.id(), std::move(files), "story",
                                  request.life.world().clock.WallUnix().count()));
  return Ok();
}

Result<Lsn> ServePush(const ServedRequest& request, const git::ObjectId& from,
                      const git::SmallPush& push, std::optional<std::chrono::milliseconds> pause,
                      const char* branch) {
  git::PushRequest commands;
  commands.commands.push_back({.old_id = from, .new_id = push.commit, .ref = branch});
  PausingGate gate(pause.value_or(std::chrono::milliseconds(0)));
  service::MemoryChannel client(push.pack, push.pack.size());
  const service::PushOutcome outcome = service::CoroutineRunner().Run(service::RunPush(
      request.life.services(), request.context,
      {.name = request.open->name(), .repository = request.open, .gate = pause ? &gate : nullptr},
      std::move(commands), client, client));
  if (!outcome.report) {
    return outcome.report.error();
  }
  if (outcome.failure) {
    return *outcome.failure;
  }
  if (!outcome.report->unpack_error.empty()) {
    return Error(Code::kInvalidArgument, outcome.report->unpack_error);
  }
  const std::string& refusal = outcome.report->commands.at(0).refusal;
  return refusal.empty() ? Result<Lsn>(outcome.lsn) : Error(Code::kConflict, refusal);
}

}  // namespace quorate::sim
