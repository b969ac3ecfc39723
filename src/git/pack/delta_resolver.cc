#include "git/pack/delta_resolver.h"

#include <algorithm>
#include <atomic>
#include <ranges>
#include <utility>
#include <vector>

#include "base/catch_exceptions.h"
#include "base/mutex.h"
#include "env/thread.h"
#include "git/pack/delta.h"

namespace quorate::git {
namespace {

constexpr std::uint32_t kNoEntry = ScannedEntry::kNone;

// Resolution holds what the threads share. Only the thread that has taken a delta writes its entry.
class Resolution {
 public:
  Resolution(ScannedPack& scanned, std::string_view bytes, const DeltaWork& its_work);

  Status Run();

  // Returns the deltas on an object, in reverse order of their turns. `position` is kNoEntry for
  // an object outside the pack. If the pack has the object twice, only one call gets its deltas.
  std::vector<std::uint32_t> TakeDeltas(std::uint32_t position, const ObjectId& id);
  bool HasDeltasOn(const ObjectId& id);
  Result<HeldBytes> Inflate(const StoredEntry& stored) const;
  Result<HeldBytes> Apply(std::uint32_t position, std::string_view base) const;
  StoredEntry StoredAt(std::uint32_t position) const;
  Status CheckGoesOn() const;

  ScannedPack& pack;
  const DeltaWork& work;
  std::atomic<std::uint32_t> resolved{0};

 private:
  class Descent;
  using Job = std::function<Status(Descent&, std::size_t index)>;

  Status RunOnAllThreads(std::size_t count, const Job& job);
  std::vector<ObjectId> ListMissingBases();

  const std::string_view bytes_;
  const bool names_bases_;  // Some delta names its base by id.
  // The number of entries that build on each entry by offsets, directly or not.
  std::vector<std::uint32_t> weights_;
  std::atomic<bool> has_failed_{false};
  Mutex mutex_;  // The mutex guards pack.deltas_by_base.
};

// Descent resolves all deltas that build on one whole object, the root. Each thread has one.
class Resolution::Descent {
 public:
  Descent(Resolution& shared, bool reports) : shared_(shared), reports_(reports) {}

  Status FromEntry(std::uint32_t position);
  Status FromOutside(const ObjectId& id);

 private:
  struct Base {
    std::uint32_t position;
    ObjectId id;
    std::uint32_t depth;
    std::vector<std::uint32_t> deltas;  // These are still to be applied, the last one first.
    HeldBytes content{};
  };

  Status Descend(Base root, ObjectType type);
  Status ResolveNext(ObjectType type);
  Status Push(Base base);
  void Pop();
  void Keep(std::size_t index, HeldBytes content);
  std::uint64_t CostOf(const Base& base) const {
    return std::min<std::uint64_t>(base.content.bytes.size(), shared_.work.memory.bytes_max);
  }
  Result<HeldBytes> LoadRootAgain() const;
  Status ComputeBasesAgain();

  Resolution& shared_;
  const bool reports_;
  std::uint32_t root_position_ = kNoEntry;
  ObjectId root_id_;
  // The objects on the path from the root that have deltas left. The first `forgotten_` of them
  // have no content, and the others cost `held_` bytes.
  std::vector<Base> bases_;
  std::size_t forgotten_ = 0;
  std::uint64_t held_ = 0;
};

Resolution::Resolution(ScannedPack& scanned, std::string_view bytes, const DeltaWork& its_work)
    : pack(scanned),
      work(its_work),
      bytes_(bytes),
      names_bases_(!pack.deltas_by_base.empty()),
      weights_(pack.entries.size()) {
  for (std::size_t position = weights_.size(); position-- > 0;) {
    if (const std::uint32_t base = pack.entries[position].base; base != kNoEntry) {
      weights_[base] += weights_[position] + 1;
    }
  }
}

Status Resolution::Run() {
  QUORATE_TRY(RunOnAllThreads(pack.entries.size(), [this](Descent& descent, std::size_t index) {
    return pack.entries[index].is_delta ? Ok()
                                        : descent.FromEntry(static_cast<std::uint32_t>(index));
  }));
  // A base that is not found outside is no error yet, because another delta may produce it.
  const std::vector<ObjectId> outside = ListMissingBases();
  QUORATE_TRY(RunOnAllThreads(outside.size(), [&outside](Descent& descent, std::size_t index) {
    return descent.FromOutside(outside[index]);
  }));
  if (const std::vector<ObjectId> missing = ListMissingBases(); !missing.empty()) {
    return BadPack("unresolved delta: its base " + missing.front().ToHex() + " is missing");
  }
  QUORATE_CHECK(resolved == pack.deltas);
  return Ok();
}

// Returns the bases that still have deltas, in the order of those deltas in the pack.
std::vector<ObjectId> Resolution::ListMissingBases() {
  const MutexLock lock(mutex_);
  std::vector<std::pair<ObjectId, std::uint32_t>> bases(pack.deltas_by_base.begin(),
                                                        pack.deltas_by_base.end());
  std::ranges::sort(bases, {}, [](const auto& base) { return base.second; });
  return bases | std::views::keys | std::ranges::to<std::vector>();
}

Status Resolution::RunOnAllThreads(std::size_t count, const Job& job) {
  std::atomic<std::size_t> next{0};
  Status first_error = Ok();
  const auto take_jobs = [&](bool is_caller) {
    Status done = CatchExceptions([&]() -> Status {
      Descent descent(*this, is_caller);
      for (std::size_t index = next++; index < count; index = next++) {
        QUORATE_TRY(CheckGoesOn());
        QUORATE_TRY(job(descent, index));
      }
      return Ok();
    });
    if (!done && !has_failed_.exchange(true)) {
      first_error = std::move(done);
    }
  };
  std::vector<env::Thread> helpers;
  while (helpers.size() + 1 < std::min(work.threads, count)) {
    const Status started = CatchExceptions([&] {
      helpers.emplace_back("resolve-deltas", [&take_jobs] { take_jobs(/*is_caller=*/false); });
      return Ok();
    });
    if (!started) {
      break;  // Fewer threads do the same work.
    }
  }
  take_jobs(/*is_caller=*/true);
  helpers.clear();
  return first_error;
}

Status Resolution::CheckGoesOn() const {
  return has_failed_ || work.cancelled.stop_requested()
             ? Status(Error(Code::kCancelled, "the check of the pack was cancelled"))
             : Ok();
}

std::vector<std::uint32_t> Resolution::TakeDeltas(std::uint32_t position, const ObjectId& id) {
  std::vector<std::uint32_t> deltas;
  const auto add_list = [&](std::uint32_t first) {
    for (std::uint32_t delta = first; delta != kNoEntry; delta = pack.entries[delta].next_delta) {
      deltas.push_back(delta);
    }
  };
  add_list(position == kNoEntry ? kNoEntry : pack.entries[position].first_delta);
  if (names_bases_) {
    const MutexLock lock(mutex_);
    const auto taken = pack.deltas_by_base.extract(id);
    add_list(taken ? taken.mapped() : kNoEntry);
  }
  // A base is released before its last delta descends. If that is the heaviest one, the number of
  // held bases is at most the logarithm of the number of entries.
  if (!deltas.empty()) {
    std::iter_swap(deltas.begin(), std::ranges::max_element(deltas, {}, [this](std::uint32_t one) {
                     return weights_[one];
                   }));
  }
  return deltas;
}

bool Resolution::HasDeltasOn(const ObjectId& id) {
  const MutexLock lock(mutex_);
  return pack.deltas_by_base.contains(id);
}

StoredEntry Resolution::StoredAt(std::uint32_t position) const {
  const std::uint64_t offset = pack.entries[position].offset;
  const std::uint64_t end = pack.EndOf(position);
  const PackEntryBytes entry{.bytes = bytes_.substr(offset, end - offset), .offset = offset};
  // The scan has parsed this head, so only a failing disk can spoil it. Inflating then fails.
  const Result<PackEntry> head = ParsePackEntry(pack.format, entry, pack.limits.padding);
  const std::size_t stream_at = head ? head->stream_at : end;
  return {.offset = stream_at, .length = end - stream_at, .size = head ? head->size : 0};
}

Result<HeldBytes> Resolution::Inflate(const StoredEntry& stored) const {
  QUORATE_TRY(pack.limits.CheckSize(stored.size, /*is_held=*/true));
  Result<HeldBytes> content =
      work.memory.Inflate(bytes_.substr(stored.offset, stored.length), stored.size);
  if (!content && content.error().code() == Code::kInvalidArgument) {
    return Error(Code::kInternal, "a part of the pack has changed since it was received");
  }
  return content;
}

Result<HeldBytes> Resolution::Apply(std::uint32_t position, std::string_view base) const {
  QUORATE_TRY(CheckGoesOn());
  const HeldBytes inflated = QUORATE_TRY(Inflate(StoredAt(position)));
  const auto blamed = [&]<class T>(Result<T> result) -> Result<T> {
    return result ? std::move(result)
                  : BadEntry(std::move(result).error(), pack.entries[position].offset);
  };
  const Delta delta = QUORATE_TRY(blamed(ParseDelta(inflated.bytes, pack.limits.padding)));
  QUORATE_TRY(pack.limits.CheckSize(delta.target_size, /*is_held=*/true));
  return blamed(work.memory.Apply(base, delta));
}

Status Resolution::Descent::FromEntry(std::uint32_t position) {
  const ScannedEntry& entry = shared_.pack.entries[position];
  Base root{position, entry.id, 0, shared_.TakeDeltas(position, entry.id)};
  if (root.deltas.empty() && entry.was_visited) {
    return Ok();
  }
  const StoredEntry stored = shared_.StoredAt(position);
  root.content = QUORATE_TRY(shared_.Inflate(stored));
  if (!entry.was_visited) {
    QUORATE_TRY(shared_.work.visit(
        {position, entry.id, entry.type, entry.size, root.content.bytes, stored}));
  }
  return Descend(std::move(root), entry.type);
}

Status Resolution::Descent::FromOutside(const ObjectId& id) {
  std::optional<OutsideBase> found =
      shared_.HasDeltasOn(id) ? QUORATE_TRY(shared_.work.find_base(id)) : std::nullopt;
  if (!found) {
    return Ok();
  }
  return Descend({kNoEntry, id, 0, shared_.TakeDeltas(kNoEntry, id), std::move(found->content)},
                 found->type);
}

Status Resolution::Descent::Descend(Base root, ObjectType type) {
  root_position_ = root.position;
  root_id_ = root.id;
  QUORATE_TRY(Push(std::move(root)));
  while (!bases_.empty()) {
    if (forgotten_ == bases_.size()) {
      QUORATE_TRY(ComputeBasesAgain());
    }
    QUORATE_TRY(ResolveNext(type));
  }
  return Ok();
}

Status Resolution::Descent::ResolveNext(ObjectType type) {
  Base& base = bases_.back();
  const std::uint32_t position = base.deltas.back();
  base.deltas.pop_back();
  HeldBytes content = QUORATE_TRY(shared_.Apply(position, base.content.bytes));
  ScannedEntry& entry = shared_.pack.entries[position];
  entry.type = type;
  entry.id = QUORATE_TRY(HashObject(shared_.pack.format, type, content.bytes));
  entry.size = content.bytes.size();
  entry.base = base.position;
  entry.depth = base.depth + 1;
  StoredEntry stored = shared_.StoredAt(position);
  stored.base = base.id;
  QUORATE_TRY(shared_.work.visit(
      {position, entry.id, type, entry.size, content.bytes, stored, base.content.bytes}));
  if (const std::uint32_t resolved = ++shared_.resolved; reports_ && shared_.work.on_progress) {
    shared_.work.on_progress(resolved);
  }
  if (base.deltas.empty()) {
    Pop();
  }
  return Push({position, entry.id, entry.depth, shared_.TakeDeltas(position, entry.id),
               std::move(content)});
}

Status Resolution::Descent::Push(Base base) {
  if (!base.deltas.empty()) {
    QUORATE_TRY(shared_.pack.limits.CheckSize(base.content.bytes.size(), /*is_held=*/true));
    HeldBytes content = std::exchange(base.content, {});
    bases_.push_back(std::move(base));
    Keep(bases_.size() - 1, std::move(content));
  }
  return Ok();
}

void Resolution::Descent::Pop() {
  held_ -= CostOf(bases_.back());
  bases_.pop_back();
}

void Resolution::Descent::Keep(std::size_t index, HeldBytes content) {
  bases_[index].content = std::move(content);
  held_ += CostOf(bases_[index]);
  for (; held_ > shared_.work.bases_bytes_max && forgotten_ < index; ++forgotten_) {
    held_ -= CostOf(bases_[forgotten_]);
    bases_[forgotten_].content = {};
  }
}

Result<HeldBytes> Resolution::Descent::LoadRootAgain() const {
  if (root_position_ != kNoEntry) {
    return shared_.Inflate(shared_.StoredAt(root_position_));
  }
  const std::optional<OutsideBase> found = QUORATE_TRY(shared_.work.find_base(root_id_));
  if (!found) {
    return BadPack("unresolved delta: its base " + root_id_.ToHex() + " is missing");
  }
  return found->content;
}

// Follows the path from the root again, and keeps as many of the bases on it as fit.
Status Resolution::Descent::ComputeBasesAgain() {
  std::vector<std::uint32_t> path = {bases_.back().position};
  while (path.back() != root_position_) {
    path.push_back(shared_.pack.entries[path.back()].base);
  }
  forgotten_ = 0;
  std::size_t next = 0;
  HeldBytes content;
  for (const std::uint32_t position : std::views::reverse(path)) {
    content = QUORATE_TRY(position == root_position_ ? LoadRootAgain()
                                                     : shared_.Apply(position, content.bytes));
    if (bases_[next].position == position) {
      Keep(next++, content);
    }
  }
  return Ok();
}

}  // namespace

Status ResolveDeltas(ScannedPack& pack, std::string_view bytes, const DeltaWork& work) {
  return Resolution(pack, bytes, work).Run();
}

}  // namespace quorate::git
