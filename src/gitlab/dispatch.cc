#include "gitlab/dispatch.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/catch_exceptions.h"
#include "gitlab/health.h"
#include "gitlab/internal/rpc.h"
#include "gitlab/storages.h"
#include "gitlab/target.h"
#include "gitlab/token.h"
#include "net/fiber.h"
#include "net/hop.h"
#include "service/admission/admission.h"
#include "service/forwarder.h"
#include "service/read_repository.h"
#include "service/route.h"

namespace quorate::gitlab {
namespace {

using grpc::CallStatus;

// A few streams begin with a message whose field 1 is a header, which then names the repository.
bool BeginsWithHeader(const Rpc& rpc) {
  static constexpr std::array<std::string_view, 4> kWithHeader = {
      "ConflictsService/ResolveConflicts", "OperationService/UserApplyPatch",
      "OperationService/UserCommitFiles", "OperationService/UserRebaseConfirmable"};
  return std::ranges::count(kWithHeader, rpc.name) > 0;
}

// As far as the retry policy distinguishes them.
Code FailureCodeOf(const CallStatus& status) {
  return status.code == StatusCode::kUnavailable         ? Code::kUnavailable
         : status.code == StatusCode::kResourceExhausted ? Code::kResourceExhausted
                                                         : Code::kInternal;
}

// For admission. GitLab's own background work names neither a user nor an address.
std::string CallerOfCall(const Exchange& exchange) {
  constexpr std::size_t kNameBytesMax = 255;
  for (const std::string_view key : {"username", "user_id", "remote_ip"}) {
    if (const std::string_view value = exchange.Metadata(key); !value.empty()) {
      return "gitlab:" + service::CallerAt(Printable(value.substr(0, kNameBytesMax)));
    }
  }
  return "gitlab:";
}

class Dispatcher final : private service::ReplicaRequest {
 public:
  Dispatcher(Backend& backend, const grpc::ServerCall& served, const Rpc& rpc)
      : backend_(backend),
        deps_(backend.services.deps),
        served_(served),
        rpc_(rpc),
        exchange_(served.call, rpc, backend.unknown_fields) {}

  Awaitable<CallStatus> Run();
  const std::string& name() const { return name_; }

 private:
  bool writes() const { return rpc_.effect != Rpc::Effect::kReads; }
  bool names_quarantine() const {
    const std::string& directory = target_.git_object_directory();
    return !directory.empty() && directory != "objects";
  }
  bool MayWait(std::chrono::nanoseconds waited) const;
  Awaitable<CallStatus> Persist();
  Awaitable<Result<CallStatus>> Attempt();
  Awaitable<Result<CallStatus>> Route(Request& request);
  Status ParseTarget(std::string_view message);
  bool MayCreateElsewhere() const;
  Awaitable<Status> PrepareStorage();
  Awaitable<Result<CallStatus>> ServeInQuarantine(Request& request);
  Awaitable<Result<service::RepositoryHandle>> Find() override;
  Awaitable<Status> ServeHere(service::RepositoryHandle repository) override;
  Awaitable<Status> PassOn(Error elsewhere) override;
  bool Rewind() override { return is_rewound_ = exchange_.Rewind(); }
  Awaitable<Result<NodeId>> FindOtherNode(const std::string& name, const Error& reason);
  Awaitable<Result<CallStatus>> Serve(Request& request);
  Status RunBlocking(Request& request, net::Fiber& fiber, std::string& unsent);
  Awaitable<Result<CallStatus>> RelayTo(NodeId node);

  Backend& backend_;
  const service::ServiceDeps& deps_;
  const grpc::ServerCall& served_;
  const Rpc& rpc_;
  Exchange exchange_;
  const Counted counted_{backend_.calls};

  Request* request_ = nullptr;  // Of the running attempt.
  CallStatus answer_;
  bool is_rewound_ = false;
  gitaly::Repository target_;
  std::string name_;
  std::optional<service::Admission::Grant> place_;  // Until the worker has it.
  std::optional<std::string> transaction_;          // Once the call has been passed on.
  service::RetryPolicy policy_{rpc_.effect};
  std::vector<NodeId> failed_;
  bool is_late_write_ = false;  // It arrived after the node had begun to stop.
  bool is_repeat_ = false;
  bool has_no_other_node_ = false;  // The node stops, and no other one takes the call.
};

Awaitable<CallStatus> Dispatcher::Run() {
  std::optional<Counted> write;
  if (writes()) {
    write.emplace(backend_.writes);  // Before the check, so that a stop cannot miss it.
  }
  if (writes() && backend_.stopping) {
    is_late_write_ = true;
    write.reset();
  }
  if (exchange_.is_relayed()) {
    const std::optional<std::string> id = HexDecode(exchange_.Metadata(kTransactionKey));
    transaction_ = id && id->size() == txn::kTransactionIdBytes ? id : std::nullopt;
    if (!exchange_.Metadata(kRepeatedKey).empty()) {
      policy_.NoteFailure(Code::kOutcomeUnknown);
    }
  }
  CallStatus status = co_await Persist();
  if (status.code != StatusCode::kOk && served_.call.failure()) {
    status = StatusOf(*served_.call.failure());
  } else if (policy_.Outcome(FailureCodeOf(status)) == Code::kOutcomeUnknown &&
             !exchange_.is_relayed()) {
    status = {StatusCode::kInternal,
              fmt::format("outcome unknown: {}{}", status.message,
                          transaction_ ? "; ask for transaction " + HexEncode(*transaction_) : "")};
  }
  if (status.code != StatusCode::kOk) {
    co_await exchange_.EndSide();
  }
  co_return status;
}

// Clients never repeat a write, so the node waits through an election. The node that has passed a call on repeats it itself.
Awaitable<CallStatus> Dispatcher::Persist() {
  constexpr std::chrono::seconds kTimeout(15);
  const std::chrono::nanoseconds began = deps_.clock.Monotonic();
  for (std::chrono::milliseconds pause(5);;
       pause = std::min(2 * pause, std::chrono::milliseconds(400))) {
    const Result<CallStatus> served = co_await Attempt();
    const CallStatus status = served ? *served : StatusOf(served.error());
    const bool may_repeat = policy_.MayRepeat(FailureCodeOf(status)) && !exchange_.is_relayed() &&
                            !served_.call.failure() && MayWait(deps_.clock.Monotonic() - began);
    const std::chrono::nanoseconds end =
        std::min(began + deps_.node.meta().pace().Extend(kTimeout),
                 served_.call.deadline().value_or(std::chrono::nanoseconds::max()));
    if (!may_repeat || deps_.clock.Monotonic() + 2 * pause > end || !exchange_.Rewind()) {
      co_return status;
    }
    is_repeat_ = true;
    asio::steady_timer timer(co_await asio::this_coro::executor);
    timer.expires_after(pause);
    co_await timer.async_wait(asio::use_awaitable);
  }
}

// GitLab repeats a read within its deadline, and may then reach a better node.
bool Dispatcher::MayWait(std::chrono::nanoseconds waited) const {
  constexpr std::chrono::seconds kQuarantineWaitMax(
      4);  // To notice a cut link, and to find a detour.
  if (backend_.has_given_up || has_no_other_node_) {
    return false;
  }
  return writes() || (deps_.node.membership().CheckContact() &&
                      (!names_quarantine() || waited < kQuarantineWaitMax));
}

Awaitable<Result<CallStatus>> Dispatcher::Attempt() {
  const Result<std::optional<std::string_view>> first = co_await exchange_.Read();
  if (!first || !*first) {
    co_return first ? Error(Code::kInternal, "the call has no request") : first.error();
  }
  const Status prepared = rpc_.needs == Rpc::Needs::kNothing ? Ok() : ParseTarget(**first);
  if (!prepared) {
    co_return prepared.error();
  }
  const bool in_quarantine = names_quarantine();
  // A push that waits for GitLab counts already, and cannot end without these calls.
  if (counted_.before() >= backend_.options.calls_max * (in_quarantine ? 2 : 1)) {
    co_return Error(Code::kResourceExhausted,
                    fmt::format("the node serves {} calls already; try again later",
                                backend_.options.calls_max));
  }
  // They count as a caller of their own, so that they never queue behind other calls of the pusher.
  const Result<service::RequestTable::Entry> entry = backend_.services.admission.Enter(
      served_.call.client(),
      {CallerOfCall(exchange_) + (in_quarantine ? " (push check)" : ""), name_},
      backend_.options.calls_max * (in_quarantine ? 2 : 1));
  if (!entry) {
    co_return entry.error();
  }
  Request request{.backend = backend_,
                  .exchange = exchange_,
                  .others = served_.others,
                  .caller = {.actor = "gitlab:",
                             .forwarded_transaction = transaction_,
                             .may_be_committed = policy_.may_be_committed(),
                             .is_gitlab = true},
                  .message = **first,
                  .name = name_};
  // A read replica may have missed a purge or a deletion.
  request.read.may_skip_barrier = rpc_.needs == Rpc::Needs::kReadById &&
                                  (in_quarantine || !deps_.node.membership().is_read_replica());
  if (in_quarantine && writes()) {
    co_return Invalid("a write cannot name a quarantine");
  }
  co_return co_await Route(request);
}

Awaitable<Result<CallStatus>> Dispatcher::Route(Request& request) {
  const bool needs_replica = rpc_.needs >= Rpc::Needs::kReplica;
  // A stop ends some running work, such as imports. Its repeat goes to another node.
  const service::RequestNeeds needs{
      .replica_of = needs_replica ? name_ : "",
      .may_create = writes() && !needs_replica,
      .may_prune = rpc_.name.ends_with("/OptimizeRepository") ||
                   rpc_.name.ends_with("/PruneUnreachableObjects"),
      .node_stops = is_late_write_ || (is_repeat_ && backend_.stopping)};
  const bool is_status = rpc_.name.starts_with("ServerService/");
  const Status here = is_status || names_quarantine()
                          ? Ok()
                          : service::CheckServesHere(deps_.node.membership(), needs);
  if (!here) {
    const bool asks_all = failed_.empty();
    const Result<NodeId> node = co_await FindOtherNode(needs.replica_of, here.error());
    if (node) {
      co_return co_await RelayTo(*node);
    }
    // Even a full node can remove a repository. The handler refuses what needs space.
    if (node.error().code() != Code::kResourceExhausted) {
      has_no_other_node_ = needs.node_stops && asks_all;
      co_return node.error();
    }
  }
  if (const Status within =
          MayCreateElsewhere() ? deps_.node.membership().CheckWithinShare(name_) : Ok();
      !within) {
    const std::string any_node;
    const Result<NodeId> node = co_await FindOtherNode(any_node, within.error());
    if (node) {
      co_return co_await RelayTo(*node);
    }
  }
  if (rpc_.needs != Rpc::Needs::kNothing && !deps_.node.access().IsInStorage(name_)) {
    const Status prepared = co_await PrepareStorage();
    if (!prepared) {
      co_return prepared.error();
    }
  }
  if (needs_replica && names_quarantine()) {
    co_return co_await ServeInQuarantine(request);
  }
  request_ = &request;
  answer_ = {};
  is_rewound_ = false;
  const service::RequestContext
      first_attempt;  // Run() words an unknown outcome, after all attempts.
  const Status answered =
      co_await service::ServeAtReplica(deps_.node, first_attempt, name_, rpc_.effect, *this);
  co_return answered ? Result<CallStatus>(answer_) : answered.error();
}

// Only the first attempt, because this node can do it too. A fork begins where its origin is.
bool Dispatcher::MayCreateElsewhere() const {
  return (rpc_.name.starts_with("RepositoryService/CreateRepository") ||
          rpc_.name == "RepositoryService/ReplicateRepository") &&
         !is_repeat_ && !exchange_.is_relayed() && !deps_.node.catalog().Knows(name_);
}

Status Dispatcher::ParseTarget(std::string_view message) {
  proto::Target parsed;
  google::protobuf::BytesValue header;
  QUORATE_TRY(BeginsWithHeader(rpc_) ? Parse(message, header) : Ok());
  QUORATE_TRY(Parse(BeginsWithHeader(rpc_) ? header.value() : message, parsed));
  target_ = parsed.repository();
  name_ = QUORATE_TRY(NameOfTarget(backend_.options, target_));
  return Ok();
}

Awaitable<Status> Dispatcher::PrepareStorage() {
  auto ensure = [this] {
    return EnsureStorage(deps_.node.metadata(), deps_.node.repositories(), backend_.random,
                         target_.storage_name());
  };
  const Status ensured = co_await net::OnPool(deps_.commands, ensure);
  if (!ensured) {
    co_return ensured.error().code() == Code::kConflict
        ? Refusal(StatusCode::kFailedPrecondition, ensured.error().message())
        : ensured.error();
  }
  co_return deps_.node.access().IsInStorage(name_)
      ? Ok()
      : Error(Code::kUnavailable, "the storage is being created");
}

// An unknown handle is an error. An empty answer would make GitLab approve a push that it has not seen.
Awaitable<Result<CallStatus>> Dispatcher::ServeInQuarantine(Request& request) {
  const std::optional<NodeId> node = Quarantines::NodeOf(target_.git_object_directory());
  if (node && *node != deps_.node.id() && backend_.referrals.IsMember(*node)) {
    // A relayed call continues only to the node with the quarantine, which never passes it on.
    const NodeId hop = deps_.node.membership().NextHop(*node);
    if (hop == NodeId{} || (exchange_.is_relayed() && hop != *node)) {
      co_return Error(
          Code::kUnavailable,
          fmt::format("the push waits on node {}, which cannot be reached", node->value));
    }
    co_return co_await RelayTo(hop);
  }
  const std::optional<Quarantine> quarantine =
      backend_.quarantines.Find(target_.git_object_directory());
  if (!quarantine || quarantine->repository->name() != name_) {
    co_return Refusal(StatusCode::kFailedPrecondition,
                      "no push to this repository waits in " + target_.git_object_directory());
  }
  request.repository = quarantine->repository;
  request.read.quarantine = quarantine->objects;
  request.read.with_store = target_.git_alternate_object_directories_size() > 0;
  co_return co_await Serve(request);
}

Awaitable<Result<service::RepositoryHandle>> Dispatcher::Find() {
  if (rpc_.needs < Rpc::Needs::kReplica) {
    co_return service::RepositoryHandle();
  }
  co_return co_await service::FindRepository(backend_.services, name_);
}

Awaitable<Status> Dispatcher::ServeHere(service::RepositoryHandle repository) {
  if (std::exchange(is_rewound_, false)) {  // The handler gets the first message with the request.
    const Result<std::optional<std::string_view>> first = co_await exchange_.Read();
    QUORATE_CHECK(first && *first);
    request_->message = **first;
  }
  Request request = *request_;
  request.repository = std::move(repository);
  const Result<CallStatus> served = co_await Serve(request);
  name_ = request.name;
  co_return served ? Ok() : served.error();
}

// The answer of the other node counts as given, so that only Persist() repeats a call that it may have seen.
Awaitable<Status> Dispatcher::PassOn(Error elsewhere) {
  const Result<NodeId> node = co_await FindOtherNode(name_, elsewhere);
  if (!node) {
    co_return node.error();
  }
  const Result<CallStatus> relayed = co_await RelayTo(*node);
  answer_ = relayed ? *relayed : StatusOf(relayed.error());
  co_return Ok();
}

// Returns `reason` if that refers to no other node.
Awaitable<Result<NodeId>> Dispatcher::FindOtherNode(const std::string& name, const Error& reason) {
  const cluster::NoLocalReplica* const elsewhere = cluster::NoLocalReplicaOf(reason);
  if (elsewhere == nullptr) {
    co_return reason;
  }
  if (exchange_.is_relayed()) {  // The first node tries the next one.
    co_return Error(Code::kUnavailable,
                    fmt::format("node {}: {}", deps_.node.id().value, reason.message()));
  }
  Result<NodeId> node = co_await backend_.referrals.FindReplica(
      name, *elsewhere, service::PreferenceFor(rpc_.effect), failed_);
  if (!node) {
    failed_.clear();  // The next attempt asks all again.
  }
  co_return node;
}

Awaitable<Result<CallStatus>> Dispatcher::Serve(Request& request) {
  Status served;
  std::string unsent;
  if (const auto* const streaming = std::get_if<Rpc::Streaming>(&rpc_.handler)) {
    served = co_await (*streaming)(request);
  } else {
    service::Admission& admission = backend_.services.admission;
    if (!writes() && rpc_.needs >= Rpc::Needs::kRead && request.read.quarantine == nullptr) {
      Result<service::Admission::Grant> grant = co_await admission.Admit(
          service::WorkClass::kQuery, served_.call.client(), served_.call.cancelled());
      if (!grant) {
        co_return std::move(grant).error();
      }
      place_.emplace(*std::move(grant));
    }
    service::CallerPool pool =
        admission.Threads(writes() ? service::ThreadsFor::kWrites : service::ThreadsFor::kReads,
                          served_.call.client());
    std::function<void(net::Fiber&)> work = [&](net::Fiber& fiber) {
      served = CatchExceptions([&] { return RunBlocking(request, fiber, unsent); });
    };
    co_await net::RunFiber(pool, std::move(work));
  }
  if (served) {
    served = co_await exchange_.WriteFrames(unsent);
  }
  if (!served && served.error().code() == Code::kOutcomeUnknown) {
    co_return std::move(served).error().Wrap("outcome unknown");
  }
  co_return served ? Result<CallStatus>(CallStatus()) : served.error();
}

Status Dispatcher::RunBlocking(Request& request, net::Fiber& fiber, std::string& unsent) {
  service::Worker worker(backend_.services, fiber, served_.call.client(), served_.call.cancelled());
  if (place_) {
    worker.HoldPlace(*std::move(place_));
    place_.reset();
  }
  const auto handle = [&]() -> Status {
    const std::unique_ptr<service::RepositoryReader> reader =
        rpc_.needs >= Rpc::Needs::kRead
            ? QUORATE_TRY(service::RepositoryReader::Open(worker, request.caller,
                                                          request.repository, request.read))
            : nullptr;
    Context context(request, worker, reader.get());
    QUORATE_TRY(std::get<Rpc::Blocking>(rpc_.handler)(context));
    unsent = context.TakeUnsent();
    return Ok();
  };
  return worker.RunRestartable(handle, [this] { return !writes() && exchange_.is_at_request(); });
}

Awaitable<Result<CallStatus>> Dispatcher::RelayTo(NodeId node) {
  if (!exchange_.Rewind()) {  // A handler has read much before it found that it cannot continue.
    co_return Error(Code::kUnavailable, "the call can no longer go to another node; try again");
  }
  const Result<grpc::Endpoint> endpoint = co_await backend_.referrals.FindEndpoint(node);
  RelayOutcome outcome{.was_seen = false};
  if (endpoint) {
    grpc::Metadata own = {
        {"authorization", MakeToken(backend_.options.tokens.front(),
                                    deps_.clock.WallUnix() / std::chrono::seconds(1))}};
    if (rpc_.effect == Rpc::Effect::kWritesOnce) {
      transaction_ = transaction_ ? transaction_ : deps_.node.meta().NewTransactionId().bytes;
      own.emplace_back(kTransactionKey, HexEncode(*transaction_));
      own.emplace_back(kRepeatedKey, policy_.may_be_committed() ? "1" : "");
    }
    std::function<bool()> is_alive = [this, node, heard = deps_.clock.Monotonic()]() mutable {
      if (backend_.referrals.IsAlive(node)) {
        heard = deps_.clock.Monotonic();
        return true;
      }
      return deps_.node.membership().FindState() == cluster::Membership::State::kRemoved &&
             deps_.clock.Monotonic() - heard < service::kRelayAfterRemovalMax;
    };
    outcome =
        co_await Relay(served_, exchange_, *endpoint, std::move(own), std::move(is_alive), deps_);
  }
  if (outcome.status && outcome.status->code != StatusCode::kUnavailable) {
    co_return *outcome.status;
  }
  backend_.referrals.Forget(name_, node);
  failed_.push_back(node);
  policy_.NoteFailure(!outcome.status && outcome.was_seen ? Code::kOutcomeUnknown
                                                          : Code::kUnavailable);
  if (outcome.status) {
    co_return *outcome.status;
  }
  co_return endpoint ? Error(Code::kUnavailable,
                             fmt::format("the call needs node {}, which cannot be reached at {}",
                                         node.value, endpoint->address))
                     : endpoint.error();
}

void Record(const service::ServiceDeps& deps, const grpc::ServerCall& served, std::string_view rpc,
            std::string_view repository, const CallStatus& status, std::chrono::nanoseconds time) {
  // Finding an instrument by its labels costs as much as a small call.
  thread_local absl::flat_hash_map<std::tuple<const env::Metrics*, std::string_view, StatusCode>,
                                   std::pair<env::Counter*, env::Histogram*>>
      known;
  auto& [calls, seconds] = known[{&deps.metrics, rpc, status.code}];
  if (calls == nullptr) {
    calls = &deps.metrics.GetCounter(
        "quorate_gitlab_calls_total", "gRPC calls that have ended.",
        {{"rpc", std::string(rpc)}, {"code", std::string(grpc::StatusName(status.code))}});
    seconds = &deps.metrics.GetHistogram("quorate_gitlab_call_seconds", "Time of a gRPC call.",
                                         {{"rpc", std::string(rpc)}}, env::LatencyBounds());
  }
  calls->Add();
  seconds->Observe(std::chrono::duration<double>(time).count());
  deps.logger.Info("call", {{"peer", served.peer.name},
                            {"rpc", served.method},
                            {"repository", repository},
                            {"code", grpc::StatusName(status.code)},
                            {"ms", static_cast<std::uint64_t>(time / std::chrono::milliseconds(1))},
                            {"correlation_id",
                             grpc::FindValue(served.call.headers(), "x-gitlab-correlation-id")},
                            {"error", status.message}});
}

}  // namespace

Awaitable<CallStatus> Dispatch(Backend& backend, const grpc::ServerCall& served) {
  if (IsHealthMethod(served.method)) {
    co_return co_await AnswerHealth(backend, served);
  }
  const service::ServiceDeps& deps = backend.services.deps;
  const std::chrono::nanoseconds began = deps.clock.Monotonic();
  const Status admitted =
      CheckToken(grpc::FindValue(served.call.headers(), "authorization"), backend.options.tokens,
                 deps.clock.WallUnix() / std::chrono::seconds(1));
  const Rpc* const rpc = FindRpc(served.method);
  CallStatus status;
  std::string repository;
  if (!admitted || rpc == nullptr) {
    status = StatusOf(admitted ? Refusal(StatusCode::kUnimplemented,
                                         fmt::format("Quorate does not serve {}", served.method))
                               : admitted.error());
  } else {
    Dispatcher dispatcher(backend, served, *rpc);
    status = co_await dispatcher.Run();
    repository = dispatcher.name();
  }
  Record(deps, served, rpc != nullptr ? rpc->name : "other", repository, status,
         deps.clock.Monotonic() - began);
  co_return status;
}

}  // namespace quorate::gitlab
