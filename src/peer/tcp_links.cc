#include "peer/tcp_links.h"

#include <fmt/format.h>

#include <atomic>
#include <map>
#include <utility>

#include "base/mutex.h"
#include "env/posix/thread_pool.h"
#include "env/thread.h"
#include "peer/internal/certificate_probe.h"
#include "peer/internal/listener.h"
#include "peer/internal/other_node.h"
#include "peer/internal/single_calls.h"

namespace quorate::peer {

using internal::CallDone;
using internal::CallRequest;
using internal::OtherNode;

class TcpLinks::Impl {
 public:
  Impl(TcpOptions options, const TcpDeps& deps, Identity identity, Handlers handlers)
      : core_(std::move(options), deps, std::move(identity), std::move(handlers)) {}
  ~Impl() { Stop(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Status Start();
  void Stop();

  std::uint16_t port() const { return listener_.port(); }
  void SetIdentity(Identity identity);
  void SetAddress(NodeId node, std::string address);
  std::vector<PeerState> Peers() const;
  std::shared_ptr<OtherNode> Find(NodeId node) const;
  void Send(NodeId to, Channel channel, std::string message);
  void Call(NodeId to, Channel channel, CallRequest request, CallDone done);
  void CallAddress(std::string address, CallRequest request, Callback<Result<Answer>> done);

 private:
  void FailLater(CallDone done, Error error);
  void RunOneFailure();
  void ScheduleCertificateCheck();
  void CheckCertificates();
  void WarnOfOwnCertificate();
  void ListenIfDeferred();

  internal::Core core_;  // First: the others refer to it and to its io_context.
  internal::Listener listener_{core_, [this](NodeId node) {
                                 if (const auto other = Find(node)) {
                                   other->Hurry();
                                 }
                               }};
  internal::SingleCalls single_calls_{core_};
  internal::asio::steady_timer certificate_timer_{core_.contexts.main};

  mutable Mutex mutex_;  // Guards what follows.
  std::map<NodeId, std::shared_ptr<OtherNode>> nodes_ QUORATE_GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<OtherNode>> former_nodes_
      QUORATE_GUARDED_BY(mutex_);  // Few. Their calls may not have ended.
  std::deque<std::pair<CallDone, Error>> failures_
      QUORATE_GUARDED_BY(mutex_);  // Calls that failed at once.
  bool stopped_ QUORATE_GUARDED_BY(mutex_) = false;

  std::atomic<bool> defers_listening_ = core_.options.listens_only_with_others;
  std::atomic<bool> stopping_ = false;  // Ends a trial of certificates.
  std::vector<env::Thread> threads_;
  std::unique_ptr<env::ThreadPool> file_reader_;
};

Status TcpLinks::Impl::Start() {
  if (core_.certificates) {
    (void)QUORATE_TRY(core_.certificates->Load());
    WarnOfOwnCertificate();
    file_reader_ = std::make_unique<env::ThreadPool>(
        env::ThreadPoolOptions{.name = "peer-files", .threads = 1});
    ScheduleCertificateCheck();
  }
  QUORATE_TRY(defers_listening_ ? Ok() : listener_.Open());
  for (auto* context : {&core_.contexts.main, &core_.contexts.bulk}) {
    const auto run = [context] {
      const auto work = internal::asio::make_work_guard(context->get_executor());
      context->run();
    };
    threads_.emplace_back(fmt::format("peer-{}", threads_.size()), run, env::Blocking::kForbidden);
  }
  return Ok();
}

void TcpLinks::Impl::Stop() {
  if (threads_.empty()) {
    return;
  }
  stopping_ = true;
  listener_.DropAnswers();
  core_.contexts.main.stop();
  core_.contexts.bulk.stop();
  threads_.clear();
  file_reader_ = nullptr;
  // Nothing runs any more, and nothing that waits in the io_context ever will. What is left are the
  // callbacks of calls.
  MutexLock lock(mutex_);
  std::vector<std::shared_ptr<OtherNode>> nodes = former_nodes_;
  for (const auto& [id, node] : nodes_) {
    nodes.push_back(node);
  }
  lock.Unlock();
  for (const auto& node : nodes) {
    node->EndCalls();
  }
  single_calls_.EndCalls();
  lock.Lock();
  stopped_ = true;
  std::deque<std::pair<CallDone, Error>> failures = std::exchange(failures_, {});
  lock.Unlock();
  for (auto& [done, error] : failures) {
    std::move(done)(std::move(error));
  }
}

void TcpLinks::Impl::SetIdentity(Identity identity) {
  const NodeId self = identity.node;
  if (!core_.SetIdentity(std::move(identity))) {
    return;
  }
  SetAddress(self, "");
  listener_.CloseAll("this node has another identity or address");
  const MutexLock lock(mutex_);
  for (const auto& [id, node] : nodes_) {
    node->Reconnect("this node has another identity or address");
  }
}

void TcpLinks::Impl::ListenIfDeferred() {
  if (!defers_listening_.exchange(false)) {
    return;
  }
  if (const Status opened = listener_.Open(); !opened) {
    core_.logger.Warn("no other node can join this one",
                      {{"peer", core_.options.listen}, {"reason", opened.error().message()}});
  }
}

void TcpLinks::Impl::SetAddress(NodeId node, std::string address) {
  const bool is_self = node == core_.identity().node;
  if (!is_self && !address.empty()) {
    ListenIfDeferred();
  }
  const bool removed = address.empty() && !is_self;
  core_.SetRemoved(node, removed);
  {
    const MutexLock lock(mutex_);
    const auto known = nodes_.find(node);
    if (known != nodes_.end()) {
      if (known->second->address() == address) {
        return;
      }
      known->second->End();
      former_nodes_.push_back(std::move(known->second));
      nodes_.erase(known);
    }
    if (!address.empty() && !is_self) {
      const auto other = std::make_shared<OtherNode>(core_, node, std::move(address));
      other->Start();
      nodes_.emplace(node, other);
    }
  }
  if (removed) {
    listener_.Close(node, "the node was removed from the cluster");
  }
}

std::vector<PeerState> TcpLinks::Impl::Peers() const {
  const MutexLock lock(mutex_);
  std::vector<PeerState> peers;
  peers.reserve(nodes_.size());
  for (const auto& [id, node] : nodes_) {
    peers.push_back(node->state());
  }
  return peers;
}

std::shared_ptr<OtherNode> TcpLinks::Impl::Find(NodeId node) const {
  const MutexLock lock(mutex_);
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? nullptr : found->second;
}

void TcpLinks::Impl::Send(NodeId to, Channel channel, std::string message) {
  const auto node = Find(to);
  if (message.size() > BytesMax(channel)) {
    core_.logger.Fail("message to a node is too large",
                      {{"node", to.value}, {"bytes", message.size()}});
  } else if (node != nullptr && node->lane(channel).Send(std::move(message))) {
    return;
  }
  core_.metrics.of(channel).dropped.Add();
}

void TcpLinks::Impl::Call(NodeId to, Channel channel, CallRequest request, CallDone done) {
  if (request.bytes.size() > BytesMax(channel)) {
    FailLater(std::move(done), Error(Code::kInvalidArgument, "the request is too large"));
    return;
  }
  if (const auto node = Find(to)) {
    done = node->lane(channel).Call(std::move(request), std::move(done));
  }
  if (done != nullptr) {
    FailLater(std::move(done), Error(Code::kUnavailable, "the node cannot be reached"));
  }
}

void TcpLinks::Impl::CallAddress(std::string address, CallRequest request,
                                 Callback<Result<Answer>> done) {
  if (request.bytes.size() > kSingleCallBytesMax) {
    FailLater(
        [done = std::move(done)](Result<std::string> result) mutable {
          std::move(done)(std::move(result).error());
        },
        Error(Code::kInvalidArgument, "the request is too large"));
    return;
  }
  single_calls_.Call(std::move(address), std::move(request), std::move(done));
}

// Callbacks never run within the call that got them, because the caller may hold a lock.
void TcpLinks::Impl::FailLater(CallDone done, Error error) {
  core_.metrics.calls_not_sent.Add();
  MutexLock lock(mutex_);
  if (stopped_) {  // Nothing runs any more that could call it later.
    lock.Unlock();
    std::move(done)(std::move(error));
    return;
  }
  failures_.emplace_back(std::move(done), std::move(error));
  lock.Unlock();
  internal::asio::post(core_.contexts.main.get_executor(), [this] { RunOneFailure(); });
}

void TcpLinks::Impl::RunOneFailure() {
  MutexLock lock(mutex_);
  auto [done, error] = std::move(failures_.front());
  failures_.pop_front();
  lock.Unlock();
  std::move(done)(std::move(error));
}

void TcpLinks::Impl::ScheduleCertificateCheck() {
  certificate_timer_.expires_after(core_.options.tls->check_period);
  certificate_timer_.async_wait([this](const internal::error_code& cancelled) {
    if (!cancelled) {
      file_reader_->Post([this] { CheckCertificates(); });  // A slow disk delays no heartbeat.
    }
  });
}

void TcpLinks::Impl::CheckCertificates() {
  const Result<bool> loaded = core_.certificates->Load([this](const TlsContext& candidate) {
    return internal::TryCertificates(core_, Peers(), candidate,
                                     [this] { return stopping_.load(); });
  });
  if (stopping_) {
    return;
  }
  if (!loaded) {
    core_.LogRefusal("certificates not read again", core_.options.tls->files.cert,
                     loaded.error().message());
  } else if (*loaded) {
    core_.logger.Info("certificates read again");
    WarnOfOwnCertificate();
  }
  ScheduleCertificateCheck();
}

void TcpLinks::Impl::WarnOfOwnCertificate() {
  if (const Status valid = core_.certificates->CheckInUse(); !valid) {
    core_.logger.Warn("other nodes may refuse the certificate of this node",
                      {{"reason", valid.error().message()}});
  }
}

TcpLinks::TcpLinks(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}
TcpLinks::~TcpLinks() = default;

Result<std::unique_ptr<TcpLinks>> TcpLinks::Start(TcpOptions options, const TcpDeps& deps,
                                                  Identity identity, Handlers handlers) {
  auto impl =
      std::make_unique<Impl>(std::move(options), deps, std::move(identity), std::move(handlers));
  QUORATE_TRY(impl->Start());
  return std::unique_ptr<TcpLinks>(new TcpLinks(std::move(impl)));
}

std::uint16_t TcpLinks::port() const {
  return impl_->port();
}
void TcpLinks::SetIdentity(Identity identity) {
  impl_->SetIdentity(std::move(identity));
}
void TcpLinks::SetAddress(NodeId node, std::string address) {
  impl_->SetAddress(node, std::move(address));
}
std::vector<PeerState> TcpLinks::Peers() const {
  return impl_->Peers();
}
bool TcpLinks::IsAlive(NodeId node) const {
  const auto found = impl_->Find(node);
  return found != nullptr && found->alive();
}
void TcpLinks::Send(NodeId to, Channel channel, std::string message) {
  impl_->Send(to, channel, std::move(message));
}
void TcpLinks::Call(NodeId to, Channel channel, std::string method, std::string request,
                    std::chrono::milliseconds timeout, Callback<Result<std::string>> done) {
  impl_->Call(to, channel, {std::move(method), std::move(request), timeout}, std::move(done));
}
void TcpLinks::CallAddress(std::string address, std::string method, std::string request,
                           std::chrono::milliseconds timeout, Callback<Result<Answer>> done) {
  impl_->CallAddress(std::move(address), {std::move(method), std::move(request), timeout},
                     std::move(done));
}
void TcpLinks::Stop() {
  impl_->Stop();
}

}  // namespace quorate::peer
