#include "peer/testing/memory_links.h"

#include <array>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/testing/prng.h"

namespace quorate::peer {
namespace {

constexpr std::size_t kChannels = 4;

enum class State : std::uint8_t { kNew, kAlive, kSilent, kRefused };

struct Peer {
  std::string address;  // Empty: removed.
  State state = State::kNew;
  std::chrono::nanoseconds heard{0};
};

// Something that runs on a node.
struct Work {
  env::Task task;
  bool ends_call = false;  // A callback of the node's own call: it also runs if the node stops.
};

// Hub::mutex_ guards all members but `handlers`, which do not change.
struct Node {
  Identity identity;
  Handlers handlers;
  std::map<NodeId, Peer> peers;
  std::array<std::unique_ptr<env::Strand>, kChannels> strands;
  std::array<std::deque<Work>, kChannels> inbox;
  bool paused = false;
  bool dead = false;
  int running = 0;  // Tasks that run now.
};
using NodePointer = std::shared_ptr<Node>;

using Done = Callback<Result<Links::Answer>>;

struct Request {
  Channel channel;
  std::string method;
  std::string bytes;
  std::chrono::milliseconds timeout;
};

struct PendingCall {
  NodePointer from;
  NodePointer to;
  Channel channel;
  Done done;
  std::unique_ptr<env::Timer> timer;
};

// One direction between two addresses that has had a delay.
struct Wire {
  struct Parcel {
    std::chrono::nanoseconds due;
    env::Task arrive;  // Runs with Hub::mutex_.
  };

  std::chrono::milliseconds delay{0};
  std::deque<Parcel> parcels;
  std::unique_ptr<env::Timer> timer;  // For the first parcel.
};

// Whether `node` accepts a connection from a node that introduces itself like this.
bool Accepts(const Node& node, const Identity& other) {
  const auto peer = node.peers.find(other.node);
  const bool removed = peer != node.peers.end() && peer->second.address.empty();
  const bool joining = other.cluster.empty();
  return !removed && (joining || other.cluster == node.identity.cluster);
}

}  // namespace

class MemoryNetwork::Hub : public std::enable_shared_from_this<Hub> {
 public:
  Hub(env::StrandPool& pool, env::Timers& timers, const env::Clock& clock)
      : pool_(pool), timers_(timers), clock_(clock), delays_(pool.NewStrand()) {}

  NodePointer Start(Identity identity, Handlers handlers);
  void Stop(Node& node);

  // Runs `change`, and tells the nodes what it means for them.
  template <class Change>
  void Apply(Change change) {
    const std::lock_guard lock(mutex_);
    change();
    Refresh();
  }
  void Cut(const std::string& a, const std::string& b);
  void CutOneWay(const std::string& from, const std::string& to);
  void SetWeather(Weather weather);
  void SetDelay(const std::string& a, const std::string& b, std::chrono::milliseconds one_way);
  std::optional<std::chrono::milliseconds> FindDelay(const std::string& from,
                                                     const std::string& to) const;
  void DropParcels();
  void SetPaused(const std::string& address, bool paused);
  void Kill(const std::string& address);
  void Heal();

  void SetIdentity(Node& node, Identity identity);
  void SetAddress(Node& node, NodeId peer, std::string address);
  std::vector<PeerState> Peers(const Node& node) const;
  bool IsAlive(const Node& node, NodeId peer) const;

  void Send(const Node& from, NodeId to, Channel channel, std::string message);
  void Call(const NodePointer& from, NodeId to, Request request, Done done);
  void CallAddress(const NodePointer& from, const std::string& address, Request request, Done done);

 private:
  // All of these: REQUIRES mutex_.
  NodePointer Find(const std::string& address) const;
  NodePointer Find(const Node& from, NodeId to) const;
  bool Connected(const Node& a, const Node& b) const;
  bool Reaches(const Node& a, const Node& b) const;
  std::chrono::milliseconds DelayOf(const Node& from, const Node& to) const;
  void Carry(const Node& from, const Node& to, env::Task arrive);
  void Deliver(Wire& wire);
  void Refresh();
  void RefreshPeer(const NodePointer& node, NodeId id, Peer& peer);
  void AskUnlessStopped(std::unique_lock<std::mutex>& lock, const NodePointer& from,
                        const NodePointer& to, Request request, Done done);
  void Ask(const NodePointer& from, const NodePointer& to, Request request, Done done);
  void Finish(std::uint64_t call, Result<Links::Answer> result);
  void Run(const NodePointer& node, Channel channel, Work work);
  void PostOne(const NodePointer& node, std::size_t channel);
  void RunLater(const NodePointer& node, Channel channel, Work work);

  void RunOne(Node& node, std::size_t channel);

  env::StrandPool& pool_;
  env::Timers& timers_;
  const env::Clock& clock_;
  mutable std::mutex mutex_;  // Guards what follows and the nodes.
  std::condition_variable idle_;
  std::map<std::string, NodePointer> nodes_;            // By address.
  std::set<std::pair<std::string, std::string>> cuts_;  // Both directions of each.
  std::map<std::uint64_t, PendingCall> calls_;
  std::uint64_t last_call_ = 0;

  const std::unique_ptr<env::Strand> delays_;
  std::map<std::pair<std::string, std::string>, Wire> wires_;  // None is ever removed.
  Weather weather_;
  Prng prng_{1};
  std::map<std::uint64_t, std::unique_ptr<env::Timer>> delayed_;
  std::uint64_t last_delayed_ = 0;
};

NodePointer MemoryNetwork::Hub::Start(Identity identity, Handlers handlers) {
  auto node = std::make_shared<Node>();
  node->identity = std::move(identity);
  node->handlers = std::move(handlers);
  for (auto& strand : node->strands) {
    strand = pool_.NewStrand();
  }
  Apply([&] {
    NodePointer& place = nodes_[node->identity.peer_address];
    QUORATE_CHECK(place == nullptr || place->dead);
    place = node;
  });
  return node;
}

void MemoryNetwork::Hub::Stop(Node& node) {
  std::array<std::deque<Work>, kChannels> inbox;
  std::array<std::unique_ptr<env::Strand>, kChannels> strands;
  {
    std::unique_lock lock(mutex_);
    node.dead = true;
    Refresh();  // Ends the node's calls.
    idle_.wait(lock, [&] { return node.running == 0; });
    inbox = std::exchange(node.inbox, {});
    strands = std::exchange(node.strands, {});
  }
  for (auto& channel : inbox) {
    for (Work& work : channel) {
      if (work.ends_call) {
        std::move(work.task)();
      }
    }
  }
}

void MemoryNetwork::Hub::Cut(const std::string& a, const std::string& b) {
  Apply([&] {
    cuts_.emplace(a, b);
    cuts_.emplace(b, a);
  });
}

void MemoryNetwork::Hub::CutOneWay(const std::string& from, const std::string& to) {
  Apply([&] { cuts_.emplace(from, to); });
}

void MemoryNetwork::Hub::SetWeather(Weather weather) {
  const std::lock_guard lock(mutex_);
  weather_ = weather;
}

void MemoryNetwork::Hub::SetDelay(const std::string& a, const std::string& b,
                                  std::chrono::milliseconds one_way) {
  const std::lock_guard lock(mutex_);
  wires_[{a, b}].delay = one_way;
  wires_[{b, a}].delay = one_way;
}

std::optional<std::chrono::milliseconds> MemoryNetwork::Hub::FindDelay(
    const std::string& from, const std::string& to) const {
  const std::lock_guard lock(mutex_);
  const NodePointer a = Find(from);
  const NodePointer b = Find(to);
  return a != nullptr && b != nullptr && Reaches(*a, *b) ? std::optional(DelayOf(*a, *b))
                                                         : std::nullopt;
}

std::chrono::milliseconds MemoryNetwork::Hub::DelayOf(const Node& from, const Node& to) const {
  const auto wire = wires_.find({from.identity.peer_address, to.identity.peer_address});
  return wire == wires_.end() ? std::chrono::milliseconds(0) : wire->second.delay;
}

void MemoryNetwork::Hub::Carry(const Node& from, const Node& to, env::Task arrive) {
  const auto found = wires_.find({from.identity.peer_address, to.identity.peer_address});
  if (found == wires_.end()) {
    std::move(arrive)();
    return;
  }
  Wire& wire = found->second;
  wire.parcels.push_back({.due = clock_.Monotonic() + wire.delay, .arrive = std::move(arrive)});
  if (wire.parcels.size() == 1) {
    Deliver(wire);
  }
}

void MemoryNetwork::Hub::Deliver(Wire& wire) {
  const std::chrono::nanoseconds now = clock_.Monotonic();
  for (; !wire.parcels.empty() && wire.parcels.front().due <= now; wire.parcels.pop_front()) {
    std::move(wire.parcels.front().arrive)();
  }
  if (!wire.parcels.empty()) {
    wire.timer =
        timers_.After(wire.parcels.front().due - now, *delays_, [weak = weak_from_this(), &wire] {
          if (const auto hub = weak.lock()) {
            const std::lock_guard lock(hub->mutex_);
            hub->Deliver(wire);
          }
        });
  }
}

// A call on its way owns the hub.
void MemoryNetwork::Hub::DropParcels() {
  const std::lock_guard lock(mutex_);
  for (auto& [ends, wire] : wires_) {
    wire.parcels.clear();
  }
}

void MemoryNetwork::Hub::SetPaused(const std::string& address, bool paused) {
  Apply([&] {
    const NodePointer node = Find(address);
    QUORATE_CHECK(node != nullptr);
    node->paused = paused;
    for (std::size_t channel = 0; !paused && channel < kChannels; ++channel) {
      for (std::size_t i = 0; i < node->inbox[channel].size(); ++i) {
        PostOne(node, channel);  // One too many does no harm.
      }
    }
  });
}

void MemoryNetwork::Hub::Kill(const std::string& address) {
  Apply([&] {
    const NodePointer node = Find(address);
    if (node == nullptr) {
      return;
    }
    node->dead = true;
    for (std::size_t channel = 0; channel < kChannels; ++channel) {
      std::erase_if(node->inbox[channel], [](const Work& work) { return !work.ends_call; });
      for (std::size_t i = 0; i < node->inbox[channel].size(); ++i) {
        PostOne(node, channel);
      }
    }
  });
}

void MemoryNetwork::Hub::Heal() {
  std::vector<std::string> paused;
  Apply([&] {
    cuts_.clear();
    weather_ = {};
    for (auto& [ends, wire] : wires_) {
      wire.delay = {};
    }
    for (const auto& [address, node] : nodes_) {
      if (node->paused && !node->dead) {
        paused.push_back(address);
      }
    }
  });
  for (const std::string& address : paused) {
    SetPaused(address, false);
  }
}

void MemoryNetwork::Hub::SetIdentity(Node& node, Identity identity) {
  Apply([&] {
    const auto found = nodes_.find(node.identity.peer_address);
    if (found == nodes_.end() || found->second.get() != &node) {
      QUORATE_CHECK(node.dead);  // Another process has its address by now.
      return;
    }
    auto place = nodes_.extract(found);
    node.identity = std::move(identity);
    place.key() = node.identity.peer_address;
    QUORATE_CHECK(nodes_.insert(std::move(place)).inserted);
  });
}

void MemoryNetwork::Hub::SetAddress(Node& node, NodeId peer, std::string address) {
  Apply([&] {
    const auto [entry, is_new] = node.peers.try_emplace(peer);
    entry->second.address = std::move(address);
    if (is_new) {
      entry->second.heard = clock_.Monotonic();
    }
  });
}

std::vector<PeerState> MemoryNetwork::Hub::Peers(const Node& node) const {
  const std::lock_guard lock(mutex_);
  std::vector<PeerState> peers;
  for (const auto& [id, peer] : node.peers) {
    if (peer.address.empty() || id == node.identity.node) {
      continue;
    }
    const bool alive = peer.state == State::kAlive;
    const auto silent = alive ? std::chrono::nanoseconds{0} : clock_.Monotonic() - peer.heard;
    peers.push_back({.node = id,
                     .address = peer.address,
                     .alive = alive,
                     .silent_for = std::chrono::duration_cast<std::chrono::milliseconds>(silent)});
  }
  return peers;
}

bool MemoryNetwork::Hub::IsAlive(const Node& node, NodeId peer) const {
  const std::lock_guard lock(mutex_);
  const auto found = node.peers.find(peer);
  return found != node.peers.end() && found->second.state == State::kAlive;
}

void MemoryNetwork::Hub::Send(const Node& from, NodeId to, Channel channel, std::string message) {
  const std::lock_guard lock(mutex_);
  const NodePointer target = Find(from, to);
  if (target == nullptr || from.paused || !Connected(from, *target) ||
      (weather_.lose_one_in > 0 && prng_.OneIn(weather_.lose_one_in))) {
    return;
  }
  Work work{.task = [target, sender = from.identity.node, message = std::move(message)]() mutable {
    target->handlers.on_message(sender, std::move(message));
  }};
  Carry(from, *target, [this, target, channel, work = std::move(work)]() mutable {
    if (weather_.delay_max > std::chrono::milliseconds(0)) {
      RunLater(target, channel, std::move(work));
    } else {
      Run(target, channel, std::move(work));
    }
  });
}

void MemoryNetwork::Hub::RunLater(const NodePointer& node, Channel channel, Work work) {
  const std::uint64_t id = ++last_delayed_;
  const auto delay = prng_.Below(static_cast<std::uint64_t>(weather_.delay_max.count()) + 1);
  delayed_[id] =
      timers_.After(std::chrono::milliseconds(delay), *delays_,
                    [weak = weak_from_this(), id, node, channel, work = std::move(work)]() mutable {
                      if (const auto hub = weak.lock()) {
                        const std::lock_guard lock(hub->mutex_);
                        hub->Run(node, channel, std::move(work));
                        hub->delayed_.erase(id);
                      }
                    });
}

void MemoryNetwork::Hub::Call(const NodePointer& from, NodeId to, Request request, Done done) {
  std::unique_lock lock(mutex_);
  AskUnlessStopped(lock, from, Find(*from, to), std::move(request), std::move(done));
}

void MemoryNetwork::Hub::CallAddress(const NodePointer& from, const std::string& address,
                                     Request request, Done done) {
  std::unique_lock lock(mutex_);
  AskUnlessStopped(lock, from, Find(address), std::move(request), std::move(done));
}

// After Stop() no strand is left that could run `done` later.
void MemoryNetwork::Hub::AskUnlessStopped(std::unique_lock<std::mutex>& lock,
                                          const NodePointer& from, const NodePointer& to,
                                          Request request, Done done) {
  if (from->strands.front() != nullptr) {
    Ask(from, to, std::move(request), std::move(done));
    return;
  }
  lock.unlock();
  std::move(done)(Error(Code::kUnavailable, "this node is stopping"));
}

NodePointer MemoryNetwork::Hub::Find(const std::string& address) const {
  const auto found = nodes_.find(address);
  return found != nodes_.end() && !found->second->dead ? found->second : nullptr;
}

// Returns null unless the node that `from` means listens at its address.
NodePointer MemoryNetwork::Hub::Find(const Node& from, NodeId to) const {
  const auto peer = from.peers.find(to);
  if (peer == from.peers.end() || peer->second.address.empty() || to == from.identity.node) {
    return nullptr;
  }
  NodePointer node = Find(peer->second.address);
  return node != nullptr && node->identity.node == to ? node : nullptr;
}

bool MemoryNetwork::Hub::Connected(const Node& a, const Node& b) const {
  return !a.dead && !b.dead && Accepts(b, a.identity) &&
         !cuts_.contains({a.identity.peer_address, b.identity.peer_address});
}

bool MemoryNetwork::Hub::Reaches(const Node& a, const Node& b) const {
  return Connected(a, b) && !a.paused && !b.paused;
}

// After every change: ends the calls that lost their connection, and tells the nodes.
void MemoryNetwork::Hub::Refresh() {
  std::vector<std::uint64_t> lost;
  for (const auto& [id, call] : calls_) {
    if (!Reaches(*call.from, *call.to)) {
      lost.push_back(id);
    }
  }
  for (const std::uint64_t id : lost) {
    Finish(id, Error(Code::kOutcomeUnknown, "the connection was lost before the answer"));
  }
  for (const auto& [address, node] : nodes_) {
    for (auto& [id, peer] : node->peers) {
      if (id != node->identity.node) {
        RefreshPeer(node, id, peer);
      }
    }
  }
}

void MemoryNetwork::Hub::RefreshPeer(const NodePointer& node, NodeId id, Peer& peer) {
  const NodePointer other = Find(*node, id);
  State state = State::kSilent;
  if (other != nullptr && Reaches(*node, *other)) {
    state = State::kAlive;
  } else if (!peer.address.empty() && Find(peer.address) == nullptr &&
             !cuts_.contains({node->identity.peer_address, peer.address})) {
    state = State::kRefused;
  }
  if (state == peer.state) {
    return;
  }
  if (peer.state == State::kAlive) {
    peer.heard = clock_.Monotonic();
  }
  peer.state = state;
  Run(node, Channel::kControl, {.task = [node, id, state] {
        node->handlers.on_change(id, state == State::kAlive, state == State::kRefused);
      }});
}

void MemoryNetwork::Hub::Ask(const NodePointer& from, const NodePointer& to, Request request,
                             Done done) {
  const std::uint64_t id = ++last_call_;
  const auto hub = shared_from_this();
  const Channel channel = request.channel;
  calls_[id] = {.from = from, .to = to, .channel = channel, .done = std::move(done), .timer = {}};
  if (to == nullptr || !Reaches(*from, *to)) {
    Finish(id, Error(Code::kUnavailable, "the node cannot be reached"));
    return;
  }
  if (from->identity.cluster.empty() && request.method != kJoinMethod) {
    Finish(id, Error(Code::kInvalidArgument, "a node without a cluster may only join"));
    return;
  }
  calls_[id].timer =
      timers_.After(request.timeout, *from->strands[static_cast<std::size_t>(channel)], [hub, id] {
        const std::lock_guard lock(hub->mutex_);
        hub->Finish(id, Error(Code::kOutcomeUnknown, "no answer in time"));
      });
  auto answer = [hub, id, from, to](Result<std::string> result) {
    const std::lock_guard lock(hub->mutex_);
    hub->Carry(*to, *from, [hub, id, to, result = std::move(result)]() mutable {
      if (result) {
        hub->Finish(id, Links::Answer{.from = to->identity, .bytes = *std::move(result)});
      } else {
        hub->Finish(id, std::move(result).error());
      }
    });
  };
  Work work{.task = [to, caller = from->identity, request = std::move(request),
                     answer = std::move(answer)]() mutable {
    to->handlers.on_call(caller, request.method, std::move(request.bytes), std::move(answer));
  }};
  Carry(*from, *to, [this, to, channel, work = std::move(work)]() mutable {
    Run(to, channel, std::move(work));
  });
}

// Does nothing if the call has ended.
void MemoryNetwork::Hub::Finish(std::uint64_t call, Result<Links::Answer> result) {
  auto entry = calls_.extract(call);
  if (entry.empty()) {
    return;
  }
  PendingCall& pending = entry.mapped();
  Run(pending.from, pending.channel,
      {.task = [done = std::move(pending.done),
                result = std::move(result)]() mutable { std::move(done)(std::move(result)); },
       .ends_call = true});
}

void MemoryNetwork::Hub::Run(const NodePointer& node, Channel channel, Work work) {
  if (node->dead && !work.ends_call) {
    return;  // It would own the node, and the node it.
  }
  const auto index = static_cast<std::size_t>(channel);
  node->inbox[index].push_back(std::move(work));
  PostOne(node, index);
}

void MemoryNetwork::Hub::PostOne(const NodePointer& node, std::size_t channel) {
  if (node->strands[channel] != nullptr) {
    node->strands[channel]->Post(
        [hub = shared_from_this(), node, channel] { hub->RunOne(*node, channel); });
  }
}

void MemoryNetwork::Hub::RunOne(Node& node, std::size_t channel) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    if ((node.paused && !node.dead) || node.inbox[channel].empty()) {
      return;
    }
    work = std::move(node.inbox[channel].front());
    node.inbox[channel].pop_front();
    if (node.dead && !work.ends_call) {
      return;
    }
    ++node.running;
  }
  std::move(work.task)();
  work.task = nullptr;  // Before the node counts as idle: it may own what the handlers refer to.
  const std::lock_guard lock(mutex_);
  --node.running;
  idle_.notify_all();
}

namespace {

// Fits a callback for bytes to one that also gets the identity.
Done WithoutIdentity(Callback<Result<std::string>> done) {
  return [done = std::move(done)](Result<Links::Answer> answer) mutable {
    if (answer) {
      std::move(done)(std::move(answer->bytes));
    } else {
      std::move(done)(std::move(answer).error());
    }
  };
}

}  // namespace

class MemoryNetwork::MemoryLinks final : public Links {
 public:
  MemoryLinks(std::shared_ptr<Hub> hub, Identity identity, Handlers handlers)
      : hub_(std::move(hub)), node_(hub_->Start(std::move(identity), std::move(handlers))) {}
  ~MemoryLinks() override {
    if (!stopped_) {
      hub_->Stop(*node_);
    }
  }
  MemoryLinks(const MemoryLinks&) = delete;
  MemoryLinks& operator=(const MemoryLinks&) = delete;

  void SetIdentity(Identity identity) override { hub_->SetIdentity(*node_, std::move(identity)); }
  void SetAddress(NodeId node, std::string address) override {
    hub_->SetAddress(*node_, node, std::move(address));
  }
  std::vector<PeerState> Peers() const override { return hub_->Peers(*node_); }
  bool IsAlive(NodeId node) const override { return hub_->IsAlive(*node_, node); }
  void Send(NodeId to, Channel channel, std::string message) override {
    hub_->Send(*node_, to, channel, std::move(message));
  }
  void Call(NodeId to, Channel channel, std::string method, std::string request,
            std::chrono::milliseconds timeout, Callback<Result<std::string>> done) override {
    hub_->Call(node_, to, {channel, std::move(method), std::move(request), timeout},
               WithoutIdentity(std::move(done)));
  }
  void CallAddress(std::string address, std::string method, std::string request,
                   std::chrono::milliseconds timeout, Callback<Result<Answer>> done) override {
    hub_->CallAddress(node_, address,
                      {Channel::kCalls, std::move(method), std::move(request), timeout},
                      std::move(done));
  }
  void Stop() override {
    QUORATE_CHECK(!std::exchange(stopped_, true));
    hub_->Stop(*node_);
  }

 private:
  const std::shared_ptr<Hub> hub_;
  const NodePointer node_;
  bool stopped_ = false;
};

MemoryNetwork::MemoryNetwork(env::StrandPool& pool, env::Timers& timers, const env::Clock& clock)
    : hub_(std::make_shared<Hub>(pool, timers, clock)) {
}
MemoryNetwork::~MemoryNetwork() {
  hub_->DropParcels();
}

std::unique_ptr<Links> MemoryNetwork::NewLinks(Identity identity, Handlers handlers) {
  return std::make_unique<MemoryLinks>(hub_, std::move(identity), std::move(handlers));
}
void MemoryNetwork::Cut(const std::string& a, const std::string& b) {
  hub_->Cut(a, b);
}
void MemoryNetwork::CutOneWay(const std::string& from, const std::string& to) {
  hub_->CutOneWay(from, to);
}
void MemoryNetwork::SetWeather(Weather weather) {
  hub_->SetWeather(weather);
}
void MemoryNetwork::SetDelay(const std::string& a, const std::string& b,
                             std::chrono::milliseconds one_way) {
  hub_->SetDelay(a, b, one_way);
}
std::optional<std::chrono::milliseconds> MemoryNetwork::FindDelay(const std::string& from,
                                                                  const std::string& to) const {
  return hub_->FindDelay(from, to);
}
void MemoryNetwork::Pause(const std::string& address) {
  hub_->SetPaused(address, true);
}
void MemoryNetwork::Resume(const std::string& address) {
  hub_->SetPaused(address, false);
}
void MemoryNetwork::Kill(const std::string& address) {
  hub_->Kill(address);
}
void MemoryNetwork::Heal() {
  hub_->Heal();
}

}  // namespace quorate::peer
