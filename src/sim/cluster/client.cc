#include "sim/cluster/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <future>
#include <iterator>
#include <set>
#include <utility>

#include "env/wall_clock.h"
#include "git/object/object_check.h"
#include "git/testing/checked_object.h"
#include "git/testing/pack_builder.h"
#include "service/commands/transact.h"
#include "txn/blocking.h"
#include "txn/usage.h"

namespace quorate::sim {
namespace {

using cluster::World;
using service::Effect;
using State = SimulatedRepository::State;

// The longest wait of a node is far shorter, even on a busy machine.
constexpr std::chrono::minutes kClientTimeout(5);

template <class T>
T Await(std::future<T> answer, const NodeLife& life, const std::string& about) {
  if (answer.wait_for(kClientTimeout) != std::future_status::ready) {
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
  if (!repository_->unchecked) {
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
  const std::string name = ChooseName(repository);
  Result<Handle> found = ServeFind(life, name);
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

Status SimulatedClient::Send(NodeLife& life, SimulatedRepository& repository, Effect effect,
                             std::function<Status(const ServedRequest&)> serve) {
  const auto begun = std::chrono::steady_clock::now();
  std::string route;
  Status answer = SendRequest(place_, life,
                              {.effect = effect,
                               .find =
                                   [&](NodeLife& at) {
                                     route += &at == &life ? "" : ", forwarded to " + at.name();
                                     return Find(at, repository);
                                   },
                               .serve = std::move(serve)});
  if (grey_ != nullptr) {
    Validate(life,
             fmt::format("a {} of {}{}", effect == Effect::kReads ? "read" : "write",
                         repository.name, route),
             grey_->OnAnswer(life, begun, answer));
  }
  return answer;
}

Status SimulatedClient::Read(NodeLife& life, SimulatedRepository& repository) {
  QUORATE_TRY(ReadTip(life, repository));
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
  const RunState::Nodes nodes = place_.all_nodes();
  const SimulatedNode& node = *nodes[prng_.Below(nodes.size())];
  const std::shared_ptr<NodeLife> life = node.life();
  if (place_.quiet || &node == place_.avoided || repository == nullptr || repository->left_alone ||
      life == nullptr) {
    return;
  }
  const SimulatedNode& second = *nodes[prng_.Below(nodes.size())];
  if (const std::shared_ptr<NodeLife> other =
          prng_.OneIn(30) && &second != place_.avoided ? second.life() : nullptr) {
    static_cast<void>(UploadRemoved(*life, *other, *repository));
    return;
  }
  ActThrough(*life, *repository);
}

void SimulatedClient::ActThrough(NodeLife& life, SimulatedRepository& repository) {
  if (prng_.OneIn(3)) {
    static_cast<void>(Push(life, repository));
  } else if (prng_.OneIn(4)) {
    static_cast<void>(Send(life, repository, Effect::kWrites, [&](const ServedRequest& at) {
      return ToggleLock(at.life, *at.open, repository);
    }));
  } else if (prng_.OneIn(6)) {
    static_cast<void>(Upload(life, repository));
  } else {
    static_cast<void>(WriteKey(life, repository, prng_.Below(repository.keys.size())));
  }
}

Status SimulatedClient::WriteKey(NodeLife& life, SimulatedRepository& repository,
                                 std::size_t index) {
  const std::string key = KeyName(index);
  where_ = repository.name + " " + key;
  RegisterCheck& check = repository.keys[index];
  const std::uint64_t floor = check.floor();
  std::optional<std::string> before;
  QUORATE_TRY(Send(life, repository, Effect::kReads, [&](const ServedRequest& at) -> Status {
    const txn::Snapshot current = QUORATE_TRY(ReadCurrent(at.life, *at.open));
    before = QUORATE_TRY(current.FindKey(key));
    return Ok();
  }));
  ValidateRegister(life, where_, check.OnRead(floor, before));
  if (prng_.OneIn(3)) {
    return Ok();
  }
  const std::string value = check.Next(before);
  const auto stage = [&](txn::Transaction& transaction) {
    return transaction.StageKey(key, before, value);
  };
  return Commit(
      life, repository, Effect::kWrites, check, value, [&](const ServedRequest& at) -> Result<Lsn> {
        return QUORATE_TRY(service::Transact(at.life.services(), at.context,
                                             service::Action::kConfigure, *at.open, stage))
            .lsn;
      });
}

// The value of the branch is the content of its commit.
Status SimulatedClient::Push(NodeLife& life, SimulatedRepository& repository, Parent parent) {
  constexpr git::ObjectFormat kFormat = git::ObjectFormat::kSha1;
  const std::optional<git::LfsPointer> file = QUORATE_TRY(ChooseLfsFile(life, repository));
  where_ = repository.name + " " + kBranch;
  RegisterCheck& check = repository.branch;
  const std::uint64_t floor = check.floor();
  const std::optional<git::ObjectId> tip =
      QUORATE_TRY(prng_.OneIn(2) ? FetchTip(life, repository) : ReadTip(life, repository));
  std::optional<std::string> before;
  std::vector<git::ObjectId> parents;
  if (tip) {
    const std::lock_guard lock(repository.mutex);
    before = repository.commits[*tip];
    parents.push_back(*tip);
  }
  ValidateRegister(life, where_, check.OnRead(floor, before));

  const std::string value = check.Next(before);
  const bool on_old = ForgetHistory(repository, parent, parents);
  const git::SmallPush push = MakeLfsPush(kFormat, value, parents, file);
  {
    const std::lock_guard lock(repository.mutex);
    repository.commits.emplace(push.commit, value);
  }
  std::optional<std::chrono::milliseconds> pause;
  if ((on_old || file) && prng_.OneIn(2)) {
    pause.emplace(prng_.Below(100));  // What it needs may go.
  }
  Status pushed =
      Commit(life, repository, Effect::kWritesOnce, check, value, [&](const ServedRequest& at) {
        return ServePush(at, tip.value_or(git::ObjectId::Zero(kFormat)), push, pause);
      });
  // The parent may go as soon as the branch has moved on.
  if (!pushed && pushed.error().code() == Code::kInvalidArgument && !on_old &&
      QUORATE_TRY(ReadTip(life, repository)) == tip) {
    Validate(life, where_, "a push is refused: " + pushed.error().ToString());
  }
  if (!pushed || !(on_old || file)) {
    return pushed;
  }
  return Send(life, repository, Effect::kReads,
              [this](const ServedRequest& at) { return CheckTip(at.life, *at.open); });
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
bool SimulatedClient::ForgetHistory(SimulatedRepository& repository, Parent parent,
                                    std::vector<git::ObjectId>& parents) {
  const std::lock_guard lock(repository.mutex);
  if (parent == Parent::kNone || (parent == Parent::kAny && prng_.OneIn(6))) {
    if (!parents.empty()) {
      repository.abandoned = parents.front();
    }
    parents.clear();
    return false;
  }
  if (repository.abandoned && (parent == Parent::kAbandoned || prng_.OneIn(6))) {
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

Status SimulatedClient::Commit(NodeLife& life, SimulatedRepository& repository, Effect effect,
                               RegisterCheck& check, const std::string& value,
                               const std::function<Result<Lsn>(const ServedRequest&)>& write) {
  const int disks = place_.disks_meant;
  const Status outcome = Send(life, repository, effect, [&](const ServedRequest& at) -> Status {
    const Lsn lsn = QUORATE_TRY(write(at));
    CheckDisks(at.life, at.open->partition(), lsn, disks);
    return Ok();
  });
  if (outcome) {
    ++place_.acknowledged;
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
  floors.reserve(repository.keys.size());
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
  // After a time far in the future, any entry may go back to the right one.
  const auto steps_back = [](const txn::RefEvent& one, const txn::RefEvent& next) {
    return next.lsn == one.lsn.Next() && next.time_unix_micros < one.time_unix_micros &&
           !env::WallClock::IsFarAhead(std::chrono::microseconds(one.time_unix_micros),
                                       std::chrono::microseconds(next.time_unix_micros));
  };
  if (std::ranges::adjacent_find(history, steps_back) != history.end()) {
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

Result<std::optional<git::ObjectId>> SimulatedClient::ReadTip(NodeLife& life,
                                                              SimulatedRepository& repository) {
  std::optional<txn::RefValue> tip;
  QUORATE_TRY(Send(life, repository, Effect::kReads, [&](const ServedRequest& at) -> Status {
    const txn::Snapshot current = QUORATE_TRY(ReadCurrent(at.life, *at.open));
    tip = QUORATE_TRY(current.FindRef(at.open->id(), kBranch));
    return Ok();
  }));
  return tip ? std::optional(tip->id) : std::nullopt;
}

Result<std::optional<git::ObjectId>> SimulatedClient::FetchTip(NodeLife& life,
                                                               SimulatedRepository& repository) {
  std::optional<git::ObjectId> tip;
  QUORATE_TRY(Send(life, repository, Effect::kReads, [&](const ServedRequest& at) -> Status {
    tip = QUORATE_TRY(ServeLsRefs(at));
    return Ok();
  }));
  return tip;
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
        QUORATE_TRY(git::CollectFindings(id, object->type, object->content, git::FsckLevels()));
    for (const git::Reference& reference : checked.references) {
      if (seen.insert(reference.id).second) {
        next.push_back(reference.id);
      }
    }
  }
  return std::optional<git::ObjectId>();
}

}  // namespace quorate::sim
