#include "sim/cluster/capacity.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/cluster_admin.h"
#include "service/commands/fork.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/requests.h"
#include "sim/cluster/simulation_run.h"
#include "txn/blocking.h"

namespace quorate::sim {
namespace {

// Placement takes replicas below 1 MiB for empty, so smaller sizes would not test it.
constexpr std::uint64_t kReserveBytes = 4 << 20;
constexpr std::uint64_t kRoomBytes = 7 << 20;  // Beyond the reserve.
constexpr std::size_t kLargePushBytes = 400 << 10;
constexpr std::size_t kInlinePushBytes = 50 << 10;
constexpr std::size_t kSmallPushBytes = 100;
constexpr int kFilledRepositories = 4;
constexpr int kPushesOfEach = 3;
constexpr const char* kJunkBranch = "refs/heads/junk";
constexpr git::ObjectFormat kFilledFormat = git::ObjectFormat::kSha1;

}  // namespace

class CapacityRun::Player {
 public:
  explicit Player(SimulationRun& run) : run_(run), place_(run.place_), prng_(run.prng_) {}

  void Play() {
    static constexpr auto kWays = std::to_array<Way>({
        {"one more node", &Player::AddEqualNode, {3, 3}},
        {"larger disks", &Player::Enlarge, {1, 3}},
        {"three replicas", &Player::KeepThree, {5, 5}},
        {"a repository is deleted", &Player::DeleteJunkRepository, {1, 3}},
        {"a branch is pruned", &Player::PruneJunk, {1, 3}},
        {"a branch is pruned beside one full node", &Player::PruneJunk, {3, 3}, true},
    });
    way_ = kWays[run_.options_.seed % kWays.size()];
    for (const auto step : {&Player::Begin, &Player::Populate, &Player::Fill, way_.take,
                            &Player::MayCutPower, &Player::ExpectRelief}) {
      if (!place_.failure()) {
        (this->*step)();
        CheckRoomOfLog();
      }
    }
  }

 private:
  struct Way {
    std::string_view name;
    void (Player::*take)() = nullptr;
    std::array<std::size_t, 2> nodes{};  // Seldom, and mostly.
    bool has_one_small_disk = false;
  };
  struct Branch {
    std::string repository;
    const char* name = kBranch;
    git::ObjectId tip = git::ObjectId::Zero(kFilledFormat);
  };

  void Insist(const std::string& what, const std::function<Status()>& request) {
    run_.Tell(what);
    run_.Eventually([&] {
      const Status done = request();
      return done ? "" : what + ": " + done.error().ToString();
    });
  }
  // An attempt without an answer may have done it.
  void InsistUnless(Code done_before, const std::string& what,
                    const std::function<Status()>& request) {
    Insist(what, [&] {
      const Status done = request();
      return done || done.error().code() == done_before ? Ok() : done;
    });
  }
  void AwaitRest() {
    run_.Eventually([this] { return FindUnrest(place_, run_.log_); });
  }
  Status Send(const std::string& name, service::Effect effect,
              std::function<Status(const ServedRequest&)> serve) {
    return SendRequest(place_, *run_.AnyNode().life(),
                       {.effect = effect,
                        .find = [&name](NodeLife& at) { return ServeFind(at, name); },
                        .serve = std::move(serve)});
  }
  std::string MakeNoise(std::size_t bytes) {
    std::string noise(bytes, ' ');
    std::ranges::generate(noise, [this] { return static_cast<char>(prng_.Next()); });
    return noise;
  }

  Status Move(Branch& branch, const git::SmallPush& push) {
    const Status pushed = Send(
        branch.repository, service::Effect::kWritesOnce, [&](const ServedRequest& at) -> Status {
          QUORATE_TRY(ServePush(at, branch.tip, push, std::nullopt, branch.name));
          return Ok();
        });
    if (!pushed &&
        (pushed.error().code() != Code::kOutcomeUnknown || ReadTip(branch) != push.commit)) {
      return pushed.error();
    }
    branch.tip = push.commit;
    ++place_.acknowledged;
    return Ok();
  }
  git::ObjectId ReadTip(const Branch& branch) {
    git::ObjectId tip;
    const auto read = [&](const ServedRequest& at) -> Status {
      const txn::Snapshot now = QUORATE_TRY(txn::AwaitSnapshot(at.open->transactions()));
      const auto value = QUORATE_TRY(now.FindRef(at.open->id(), branch.name));
      tip = value ? value->id : git::ObjectId::Zero(kFilledFormat);
      return Ok();
    };
    Insist(branch.repository + " is read",
           [&] { return Send(branch.repository, service::Effect::kReads, read); });
    return tip;
  }
  Status Push(Branch& branch, std::size_t bytes) {
    const bool is_first = branch.tip == git::ObjectId::Zero(kFilledFormat);
    return Move(branch, git::MakeSmallPush(
                            kFilledFormat, MakeNoise(bytes),
                            is_first ? std::vector<git::ObjectId>() : std::vector{branch.tip}));
  }
  void PushToAll(std::size_t bytes) {
    for (Branch& branch : branches_) {
      Insist(branch.repository + " gets a push", [&] { return Push(branch, bytes); });
    }
  }
  Status AddJunk() {
    if (!junk_has_lfs_ || prng_.OneIn(3)) {
      return Push(junk_, kLargePushBytes);
    }
    const std::string file = MakeNoise(kLargePushBytes);
    return Send(junk_.repository, service::Effect::kWritesOnce,
                [&](const ServedRequest& at) { return ServeUpload(at, file); });
  }

  void AddNode(std::uint64_t room) {
    SimulatedNode& node = run_.AddNode();
    node.space().Resize(kReserveBytes + room);
    run_.Start(node);
  }
  void SetReplicas(std::size_t replicas) {
    Insist(fmt::format("{} replicas", replicas),
           [&] { return run_.AnyNode().life()->node().admin().SetReplicas(replicas); });
  }
  std::size_t CountFull(std::uint64_t margin = 0) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(place_.nodes(), [margin](const auto& node) {
          return node->space().MeasureFree(node->data()) < kReserveBytes + margin;
        }));
  }

  void Begin() {
    const std::size_t nodes = way_.nodes[prng_.OneIn(4) ? 0 : 1];
    const std::size_t small = prng_.Below(nodes);
    junk_has_lfs_ = prng_.OneIn(3);
    run_.Tell(
        fmt::format("seed {}: {} nodes; the way out: {}", run_.options_.seed, nodes, way_.name));
    for (std::size_t i = 0; i < nodes; ++i) {
      AddNode(way_.has_one_small_disk && i != small ? 4 * kRoomBytes : kRoomBytes);
    }
    if (nodes == cluster::kReplicasMax) {
      SetReplicas(nodes);
    }
    AwaitRest();
  }
  // The forks would not fit if they shared nothing.
  void Populate() {
    for (int i = 0; i < kFilledRepositories; ++i) {
      const std::string name = fmt::format("repository-{}", i);
      InsistUnless(Code::kAlreadyExists, name + " is created", [&]() -> Status {
        QUORATE_TRY(run_.AnyNode().life()->world().Create(name));
        return Ok();
      });
      branches_.push_back({.repository = name});
    }
    AwaitRest();
    for (int i = 0; i < kPushesOfEach; ++i) {
      PushToAll(kLargePushBytes);
    }
    const Branch origin = branches_.back();
    for (int left = prng_.OneIn(2) ? 2 : 0; left > 0; --left) {
      const std::string name = fmt::format("fork-{}", left);
      const auto fork = [&name](const ServedRequest& at) {
        return service::Fork(at.life.services(), at.context, *at.open, name);
      };
      InsistUnless(Code::kAlreadyExists, name + " is made",
                   [&] { return Send(origin.repository, service::Effect::kWritesOnce, fork); });
      branches_.push_back({.repository = name, .tip = origin.tip});
    }
    junk_ = {.repository = branches_.front().repository, .name = kJunkBranch};
    Insist("the junk begins", [this] { return Push(junk_, kSmallPushBytes); });
  }
  // A follower refuses a pack that would reach into its reserve, so the last pushes travel in the log. A single small disk
  // may also stay just short of full, with too little room for the next pack.
  void Fill() {
    while (CountFull(2 * kLargePushBytes) == 0 && !place_.failure()) {
      Insist("more junk", [this] { return AddJunk(); });
      SimulationRun::Pause(std::chrono::milliseconds(300));
    }
    if (!way_.has_one_small_disk || !prng_.OneIn(3)) {
      run_.Eventually([this] {
        const bool is_refused = !Push(junk_, kInlinePushBytes);
        SimulationRun::Pause(std::chrono::milliseconds(300));
        const bool is_full = way_.has_one_small_disk ? CountFull() == 1
                                                     : is_refused && CountFull() > run_.size() / 2;
        return is_full ? "" : "the disks have room";
      });
    }
    SimulationRun::Pause(std::chrono::milliseconds(2000 + prng_.Below(10'000)));
    if (way_.has_one_small_disk) {
      // The full node may miss more than its reserve could take.
      for (std::uint64_t left = prng_.Below(8); left > 0; --left) {
        Insist("the others take more junk", [this] { return AddJunk(); });
      }
      PushToAll(kSmallPushBytes);
    }
    run_.Tell(fmt::format("{} nodes are full", CountFull()));
  }

  // Relief may need all but one repository and a margin of 1 MiB there. The full nodes have also taken a part of their
  // reserve, which depends on when they have measured, so the new one gets that much more.
  void AddEqualNode() {
    SimulatedNode& full = *place_.nodes().front();
    AddNode(kRoomBytes + kReserveBytes -
            std::min(kReserveBytes, full.space().MeasureFree(full.data())));
  }
  void Enlarge() {
    for (const auto& node : place_.nodes()) {
      node->space().Resize(node->space().size() + kRoomBytes);
    }
  }
  void KeepThree() { SetReplicas(cluster::kDefaultReplicas); }
  void DeleteJunkRepository() {
    InsistUnless(Code::kNotFound, junk_.repository + " is deleted",
                 [this] { return run_.AnyNode().life()->world().Delete(junk_.repository); });
    branches_.erase(branches_.begin());
  }
  // Like `repo gc --prune now --lfs-without-pointers`, which leaves the erasure to housekeeping if it cannot join the packs.
  void PruneJunk() {
    git::SmallPush deletion;
    deletion.commit = git::ObjectId::Zero(kFilledFormat);
    Insist("the junk is deleted", [&] { return Move(junk_, deletion); });
    const auto prune = [](const ServedRequest& at) -> Status {
      QUORATE_TRY(at.life.node().maintenance().Prune(*at.open, {.lfs_without_pointers = true}));
      QUORATE_TRY(at.open->transactions().SyncObjects());
      static_cast<void>(at.open->Repack({.everything = true}));
      return Ok();
    };
    Insist("the junk is pruned",
           [&] { return Send(junk_.repository, service::Effect::kWrites, prune); });
  }

  void MayCutPower() {
    if (prng_.OneIn(2)) {
      SimulationRun::Pause(std::chrono::milliseconds(prng_.Below(8000)));
      SimulatedNode& node = run_.AnyNode();
      run_.Tell(node.name() + " loses power");
      node.CutPower(prng_);
      run_.Start(node);
    }
  }
  // No request wakes a group before the nodes have room.
  void ExpectRelief() {
    const std::uint64_t freed = way_.take == &Player::PruneJunk ? 3 * kLargePushBytes : 0;
    run_.Eventually(
        [&] { return CountFull(freed) == 0 ? "" : "a node is full; " + DescribeDisks(); });
    PushToAll(kSmallPushBytes);
    AwaitRest();
    for (const Branch& branch : branches_) {
      for (const auto& node : place_.nodes()) {
        Insist(branch.repository + " is read through " + node->name(),
               [&] { return CheckWhole(branch, *node->life()); });
      }
    }
  }
  Status CheckWhole(const Branch& branch, NodeLife& through) {
    const auto read = [&](const ServedRequest& at) -> Status {
      if (QUORATE_TRY(SimulatedClient::ReadRestoredTip(at.life, branch.repository)) != branch.tip) {
        place_.Fail(fmt::format("{} has lost a push on {}", branch.repository, at.life.name()));
      }
      return Ok();
    };
    return SendRequest(
        place_, through,
        {.find = [&](NodeLife& at) { return ServeFind(at, branch.repository); }, .serve = read});
  }
  std::string DescribeDisks() const {
    std::string text = "free KiB:";
    for (const auto& node : place_.nodes()) {
      text += fmt::format(" {}", node->space().MeasureFree(node->data()) >> 10);
    }
    return text;
  }
  void CheckRoomOfLog() {
    run_.Tell(DescribeDisks());
    for (const auto& node : place_.nodes()) {
      if (const std::uint64_t least = node->space().least_free(); least < kReserveBytes / 2) {
        place_.Fail(fmt::format("{} had only {} KiB left for its log", node->name(), least >> 10));
      }
    }
  }

  SimulationRun& run_;
  RunState& place_;
  Prng& prng_;
  Way way_;
  std::vector<Branch> branches_;  // That must stay, one in each repository.
  Branch junk_;                   // In the first repository.
  bool junk_has_lfs_ = false;
};

// Otherwise it has a server's settings. Each way out meets groups that sleep.
void CapacityRun::Configure(std::uint64_t seed, cluster::NodeOptions& node) {
  node.free_bytes_min = kReserveBytes;
  if (seed % 5 < 2) {
    node.idle_close_after = std::chrono::seconds(8);
  }
}

void CapacityRun::Play() {
  Player(run_).Play();
}

}  // namespace quorate::sim
