#include "sim/cluster/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <future>
#include <iterator>
#include <set>
#include <utility>

#include "cluster/common/no_local_replica.h"
#include "git/object/object_check.h"
#include "git/testing/pack_builder.h"
#include "txn/blocking.h"
#include "txn/usage.h"

namespace quorate::sim {
namespace {

using cluster::World;
using State = SimulatedRepository::State;

constexpr const char* kBranch = "refs/heads/main";
// The longest wait of a node is far shorter, even on a busy machine.
constexpr std::chrono::minutes kTimeout(5);

template <class T>
T Await(std::future<T> answer, const NodeLife& life, const std::string& about) {
  if (answer.wait_for(kTimeout) != std::future_status::ready) {
    fmt::print(stderr, "{}{} never answers a call about {}\n", life.name(),
               life.dead() ? ", which is dead," : "", about);
    std::abort();
  }
  return answer.get();
}

std::string KeyName(std::size_t index) {
  return fmt::format("key-{}", index);
}

}  // namespace

// Nobody hears what a dead node answers.
void SimulatedClient::Validate(const NodeLife& life, const std::string& where,
                               const RegisterCheck::Complaint& found) {
  if (found && !life.dead()) {
    place_.Fail(fmt::format("{}, through {}: {}", where, life.name(), *found));
  }
}

void SimulatedClient::ValidateRegister(const NodeLife& life, const std::string& where,
                                       const RegisterCheck::Complaint& found) {
  if (!repository_->forgiven) {
    Validate(life, where, found);
  }
}

// A recovery may have lost a rename.
std::string SimulatedClient::ChooseName(SimulatedRepository& repository) {
  const std::lock_guard lock(repository.mutex);
  const std::vector<std::string>& later = repository.later_names;
  return later.empty() || repository.forgiven || prng_.OneIn(2) ? repository.name
                                                                : later[prng_.Below(later.size())];
}

Result<SimulatedClient::Handle> SimulatedClient::Find(NodeLife& life,
                                                      SimulatedRepository& repository) {
  const State before = repository.state;
  auto [done, answer] = World::Promise<World::Found>();
  const std::string name = ChooseName(repository);
  life.node().FindRepository(name, std::move(done));
  Result<Handle> found = Await(std::move(answer), life, repository.name);
  was_gone_ = before == State::kGone;
  repository_ = &repository;
  const PartitionId meant = repository.partition;
  if (found && (*found)->partition() != meant &&
      (repository.reuses_name || meant != PartitionId{})) {
    return Error(Code::kUnavailable, "the name leads to another repository");
  }
  // A state that is read later than the answer may have changed since.
  if (!found && found.error().code() == Code::kNotFound && before == State::kThere &&
      repository.state == State::kThere && (name == repository.name || !repository.forgiven)) {
    Validate(life, repository.name,
             "it was created, and is not found: " + found.error().ToString());
  }
  return found;
}

// As a server passes a request on. `life` becomes the node that has a replica.
Result<SimulatedClient::Handle> SimulatedClient::Reach(std::shared_ptr<NodeLife>& life,
                                                       SimulatedRepository& repository) {
  Result<Handle> found = Find(*life, repository);
  const cluster::NoLocalReplica* const elsewhere =
      found ? nullptr : cluster::NoLocalReplicaOf(found.error());
  if (elsewhere == nullptr) {
    return found;
  }
  auto [done, answer] = World::Promise<Result<cluster::Referral>>();
  elsewhere->Refer({}, {}, std::move(done));
  const cluster::Referral referral = QUORATE_TRY(Await(std::move(answer), *life, repository.name));
  for (const auto& node : place_.nodes()) {
    if (auto other = node->name() == referral.http_address ? node->life() : nullptr) {
      life = std::move(other);
      return Find(*life, repository);
    }
  }
  return Error(Code::kUnavailable, referral.http_address + " does not run");
}

Status SimulatedClient::Read(std::shared_ptr<NodeLife> life, SimulatedRepository& repository) {
  const Handle open = QUORATE_TRY(Reach(life, repository));
  QUORATE_TRY(ReadCurrent(*life, *open));
  return Ok();
}

// Everything that was committed before this call. A node that has missed a deletion may still find the
// repository, but nobody confirms a read of it.
Result<txn::Snapshot> SimulatedClient::ReadCurrent(NodeLife& life, cluster::Repository& open) {
  Result<txn::Snapshot> current = Error(Code::kUnavailable, "");
  if (open.transactions().CurrentLsn()) {  // As the server does, which then need not wait.
    current = open.transactions().LocalSnapshot();
  } else {
    auto [done, answer] = World::Promise<Result<txn::Snapshot>>();
    open.transactions().ReadSnapshot(std::move(done));
    current = Await(std::move(answer), life, open.name());
  }
  if (!current) {
    return current;
  }
  if (!QUORATE_TRY(current->FindRepository(open.id()))) {
    return Error(Code::kNotFound, "its group has deleted it");
  }
  if (was_gone_ && repository_->state == State::kGone) {
    Validate(life, open.name(), "it was deleted, and can be read again");
  }
  if (repository_->is_fork && !repository_->forgiven &&
      !QUORATE_TRY(current->FindKey(kForkedKey))) {
    Validate(life, open.name(), "the fork can be read before it is whole");
  }
  return current;
}

// Refusals are no fault here: checks.h says when a repository must serve.
void SimulatedClient::Act() {
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  const RunFolder::Nodes nodes = place_.nodes();
  const SimulatedNode& node = *nodes[prng_.Below(nodes.size())];
  std::shared_ptr<NodeLife> life = node.life();
  if (place_.quiet || &node == place_.avoided || repository == nullptr || repository->left_alone ||
      life == nullptr) {
    return;
  }
  const Result<Handle> open = Reach(life, *repository);
  if (open && prng_.OneIn(3)) {
    static_cast<void>(Push(*life, **open, *repository));
  } else if (open && prng_.OneIn(4)) {
    static_cast<void>(ToggleLock(*life, **open, *repository));
  } else if (open && prng_.OneIn(6)) {
    static_cast<void>(Upload(*life, **open, *repository));
  } else if (open) {
    const std::size_t key = prng_.Below(repository->keys.size());
    where_ = repository->name + " " + KeyName(key);
    static_cast<void>(WriteKey(*life, **open, repository->keys[key], KeyName(key)));
  }
}

Status SimulatedClient::WriteKey(NodeLife& life, cluster::Repository& open, RegisterCheck& check,
                                 const std::string& key) {
  const std::uint64_t floor = check.floor();
  const txn::Snapshot current = QUORATE_TRY(ReadCurrent(life, open));
  const std::optional<std::string> before = QUORATE_TRY(current.FindKey(key));
  if (life.dead()) {
    return Error(Code::kUnavailable, "the node is dead");
  }
  ValidateRegister(life, where_, check.OnRead(floor, before));
  if (prng_.OneIn(3)) {
    return Ok();
  }
  txn::Transaction transaction = QUORATE_TRY(open.transactions().Begin({}));
  const std::string value = check.Next(before);
  QUORATE_TRY(transaction.StageKey(key, before, value));
  return Commit(life, open, std::move(transaction), check, value);
}

// The value of the branch is the content of its commit.
Status SimulatedClient::Push(NodeLife& life, cluster::Repository& open,
                             SimulatedRepository& repository) {
  const std::optional<git::LfsPointer> file = QUORATE_TRY(ChooseLfsFile(life, open, repository));
  where_ = repository.name + " " + kBranch;
  RegisterCheck& check = repository.branch;
  const std::uint64_t floor = check.floor();
  const txn::Snapshot current = QUORATE_TRY(ReadCurrent(life, open));
  const std::optional<txn::RefValue> tip = QUORATE_TRY(current.FindRef(open.id(), kBranch));
  std::optional<std::string> before;
  std::vector<git::ObjectId> parents;
  if (tip) {
    const std::lock_guard lock(repository.mutex);
    before = repository.commits[tip->id];
    parents.push_back(tip->id);
  }
  if (life.dead()) {
    return Error(Code::kUnavailable, "the node is dead");
  }
  ValidateRegister(life, where_, check.OnRead(floor, before));

  QUORATE_TRY(life.node().CheckWritable(open));
  const std::string value = check.Next(before);
  const bool on_old = ForgetHistory(repository, parents);
  const git::SmallPush push = MakeLfsPush(open.format(), value, parents, file);
  {
    const std::lock_guard lock(repository.mutex);
    repository.commits.emplace(push.commit, value);
  }
  const Lsn newest_drop = open.objects().newest_drop();
  const auto receiver = open.objects().NewReceiver();
  QUORATE_TRY(receiver->Write(push.pack));
  Result<std::unique_ptr<objects::QuarantinedPack>> pack = receiver->Finish();
  if (!pack) {
    if (pack.error().code() == Code::kInvalidArgument && !on_old) {
      // It lacks the parent, which may go as soon as the branch has moved on.
      const txn::Snapshot now = QUORATE_TRY(ReadCurrent(life, open));
      if (QUORATE_TRY(now.FindRef(open.id(), kBranch)) == tip) {
        Validate(life, where_, "a push is refused: " + pack.error().ToString());
      }
    }
    return pack.error();
  }
  txn::TransactionOptions options;
  options.isolation = txn::Isolation::kSerializable;
  txn::Transaction transaction = QUORATE_TRY(open.transactions().Begin(std::move(options)));
  if (open.objects().newest_drop() != newest_drop) {  // As the server does.
    QUORATE_TRY(receiver->CheckAgain());
  }
  QUORATE_TRY(file ? RequireLfsFile(transaction, *receiver, open.format(), *file) : Ok());
  QUORATE_TRY((*pack)->Persist());  // Unless the log will have it.
  QUORATE_TRY(transaction.DeclareObjectsRead());
  QUORATE_TRY(transaction.StagePack(open.id(), *std::move(pack)));
  QUORATE_TRY(transaction.StageRef(
      {.repository = open.id(),
       .name = kBranch,
       .expected = txn::RefUpdate::Expectation{.value = tip},
       .value = txn::RefValue{.id = push.commit, .peeled = std::nullopt, .symref = {}}}));
  if ((on_old || file) && prng_.OneIn(2)) {
    std::this_thread::sleep_for(
        std::chrono::milliseconds(prng_.Below(100)));  // What it needs may go.
  }
  QUORATE_TRY(Commit(life, open, std::move(transaction), check, value));
  return on_old || file ? CheckTip(life, open) : Ok();
}

// A branch has everything that it needs, whatever is removed meanwhile.
Status SimulatedClient::CheckTip(NodeLife& life, cluster::Repository& open) {
  const auto find_tip = [&]() -> Result<std::optional<txn::RefValue>> {
    return QUORATE_TRY(ReadCurrent(life, open)).FindRef(open.id(), kBranch);
  };
  const std::optional<txn::RefValue> tip = QUORATE_TRY(find_tip());
  const std::optional<git::ObjectId> lost =
      tip ? QUORATE_TRY(FindLost(open, tip->id)) : std::optional<git::ObjectId>();
  if (lost && QUORATE_TRY(find_tip()) == tip && !life.dead()) {
    Validate(life, where_, fmt::format("{} lacks {}", tip->id.ToHex(), lost->ToHex()));
  }
  return Ok();
}

// Sometimes a push leaves the history behind, so that objects can be removed, or continues from a commit that may be
// gone. Then it may be refused.
bool SimulatedClient::ForgetHistory(SimulatedRepository& repository,
                                    std::vector<git::ObjectId>& parents) {
  const std::lock_guard lock(repository.mutex);
  if (prng_.OneIn(6)) {
    if (!parents.empty()) {
      repository.abandoned = parents.front();
    }
    parents.clear();
    return false;
  }
  if (repository.abandoned && prng_.OneIn(6)) {
    parents = {*repository.abandoned};
    return true;
  }
  if (repository.commits.empty() || !prng_.OneIn(6)) {
    return false;
  }
  auto any = repository.commits.begin();
  std::advance(any, static_cast<std::ptrdiff_t>(prng_.Below(repository.commits.size())));
  parents = {any->first};
  return true;
}

Status SimulatedClient::Commit(NodeLife& life, cluster::Repository& open,
                               txn::Transaction transaction, RegisterCheck& check,
                               const std::string& value) {
  const int disks = place_.disks_meant;
  auto [done, answer] = World::Promise<Result<txn::CommitOutcome>>();
  open.transactions().Commit(std::move(transaction), std::move(done));
  const Result<txn::CommitOutcome> outcome = Await(std::move(answer), life, open.name());
  if (life.dead()) {
    return Error(Code::kOutcomeUnknown, "the node is dead");
  }
  if (outcome) {
    ++place_.acknowledged;
    CheckDisks(life, open.partition(), outcome->lsn, disks);
    ValidateRegister(life, where_, check.OnAcknowledged(value));
    return Ok();
  }
  if (outcome.error().code() != Code::kOutcomeUnknown) {
    ValidateRegister(life, where_ + " (" + outcome.error().ToString() + ")",
                     check.OnRefused(value));
  }
  return outcome.error();
}

void SimulatedClient::CheckDisks(const NodeLife& life, PartitionId partition, Lsn lsn, int meant) {
  int disks = 0;
  for (const auto& node : place_.nodes()) {
    disks += disks < meant && node->HasSynced(partition, lsn) ? 1 : 0;
  }
  if (disks < std::min<int>(meant, place_.disks_meant) && repository_->state == State::kThere) {
    Validate(life, where_,
             fmt::format("entry {} is acknowledged, and {} disks have it", lsn.value, disks));
  }
}

Result<std::string> SimulatedClient::ReadAll(NodeLife& life, SimulatedRepository& repository) {
  const Handle open = QUORATE_TRY(Find(life, repository));
  std::vector<std::uint64_t> floors;  // Other clients may write meanwhile.
  for (const RegisterCheck& check : repository.keys) {
    floors.push_back(check.floor());
  }
  const txn::Snapshot current = QUORATE_TRY(ReadCurrent(life, *open));
  std::string all;
  for (std::size_t key = 0; key < repository.keys.size(); ++key) {
    const std::optional<std::string> value = QUORATE_TRY(current.FindKey(KeyName(key)));
    RegisterCheck& check = repository.keys[key];
    ValidateRegister(life, repository.name + " " + KeyName(key), check.OnRead(floors[key], value));
    all += fmt::format("{}={}\n", KeyName(key), value.value_or("nothing"));
  }
  auto history = QUORATE_TRY(current.History(open->id(), kBranch, std::size_t{1} << 20));
  std::ranges::sort(history, {}, &txn::RefEvent::lsn);
  if (!std::ranges::is_sorted(history, {}, &txn::RefEvent::time_unix_micros)) {
    Validate(life, repository.name, "time decreases in its history");
  }
  for (const txn::RefEvent& event : history) {
    const std::string commit = event.after ? event.after->id.ToHex() : "nothing";
    all += fmt::format("{} {}\n", event.lsn.value, commit);
  }
  if (const auto tip = QUORATE_TRY(current.FindRef(open->id(), kBranch))) {
    if (const auto lost = QUORATE_TRY(FindLost(*open, tip->id))) {
      Validate(life, repository.name, fmt::format("{} lacks {}", tip->id.ToHex(), lost->ToHex()));
    }
  }
  if (const std::optional<std::uint64_t> used = QUORATE_TRY(txn::ReadUsage(current))) {
    if (*used < QUORATE_TRY(txn::SumLfsBytes(current)) + (history.empty() ? 0 : 1)) {
      Validate(life, repository.name, fmt::format("only {} bytes are counted", *used));
    }
    all += fmt::format("{} bytes are used\n", *used);
  }
  return all + QUORATE_TRY(CheckLfs(life, *open, repository));
}

Result<std::optional<git::ObjectId>> SimulatedClient::ReadTip(std::shared_ptr<NodeLife> life,
                                                              SimulatedRepository& repository) {
  const Handle open = QUORATE_TRY(Reach(life, repository));
  const txn::Snapshot current = QUORATE_TRY(ReadCurrent(*life, *open));
  const std::optional<txn::RefValue> tip = QUORATE_TRY(current.FindRef(open->id(), kBranch));
  return tip ? std::optional(tip->id) : std::nullopt;
}

Result<std::optional<git::ObjectId>> SimulatedClient::ReadRestoredTip(NodeLife& life,
                                                                      const std::string& name) {
  const Handle open = QUORATE_TRY(life.world().Find(name));
  const txn::Snapshot current = QUORATE_TRY(txn::AwaitSnapshot(open->transactions()));
  const std::optional<txn::RefValue> tip = QUORATE_TRY(current.FindRef(open->id(), kBranch));
  if (!tip) {
    return std::optional<git::ObjectId>();
  }
  if (const std::optional<git::ObjectId> lost = QUORATE_TRY(FindLost(*open, tip->id))) {
    return Error(Code::kCorruption, fmt::format("{} lacks {}", tip->id.ToHex(), lost->ToHex()));
  }
  return std::optional(tip->id);
}

// An object that a commit needs, and that is not there, or a pointer whose LFS file is not.
Result<std::optional<git::ObjectId>> SimulatedClient::FindLost(cluster::Repository& open,
                                                               const git::ObjectId& tip) {
  constexpr std::uint64_t kSizeMax = 1 << 20;
  std::set<git::ObjectId> seen = {tip};
  std::vector<git::ObjectId> next = {tip};
  while (!next.empty()) {
    const git::ObjectId id = next.back();
    next.pop_back();
    const std::optional<git::Object> object = QUORATE_TRY(open.objects().Find(id, kSizeMax));
    if (!object || QUORATE_TRY(LacksLfsFile(open, *object))) {
      return std::optional(id);
    }
    const auto checked =
        QUORATE_TRY(git::CheckObject(id, object->type, object->content, git::FsckLevels()));
    for (const git::Reference& reference : checked.references) {
      if (seen.insert(reference.id).second) {
        next.push_back(reference.id);
      }
    }
  }
  return std::optional<git::ObjectId>();
}

}  // namespace quorate::sim
