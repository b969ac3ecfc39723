#include "service/import/copy_refs.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/fault_point.h"
#include "service/import/import_pack.h"
#include "service/read/repository_reader.h"

namespace quorate::service {
namespace {

constexpr std::size_t kRefsPerBatch = 10'000;
constexpr std::size_t kDifferencesMax = 250'000;  // Of each kind, in memory.

// Reads references one by one, in the order of names.
class RefPages {
 public:
  RefPages(query::Repo& repo, std::string prefix) : repo_(repo), prefix_(std::move(prefix)) {}

  // Null after the last one.
  Result<const query::Ref*> Peek() {
    constexpr std::size_t kPage = 1000;
    if (page_.empty() && next_) {
      const std::string first = *std::exchange(next_, std::nullopt);
      QUORATE_TRY(query::UntilEnough(
          repo_.host().ForEachRef(prefix_, first, [this](const query::Ref& ref) -> Status {
            if (page_.size() == kPage) {
              next_ = ref.name;
              return query::Enough();
            }
            page_.push_back(ref);
            return Ok();
          })));
    }
    return page_.empty() ? nullptr : &page_.front();
  }
  void Pop() { page_.pop_front(); }

 private:
  query::Repo& repo_;
  const std::string prefix_;
  std::deque<query::Ref> page_;
  std::optional<std::string> next_ = "";
};

struct RefDifferences {
  std::vector<RefMove> deletions{};
  std::vector<RefMove> updates{};
};

Result<RefDifferences> FindDifferences(ImportSource& source, query::Repo& target,
                                       const RefMapping& mapping) {
  RefDifferences found;
  RefPages own(target, mapping.to);
  const auto note = [](std::vector<RefMove>& moves, const std::string& name,
                       const git::ObjectId& value) {
    if (moves.size() < kDifferencesMax) {
      moves.push_back({.name = name, .value = value});
    }
  };
  // Returns the first reference that stays. An empty name comes after all others.
  const auto delete_before = [&](const std::string& name) -> Result<const query::Ref*> {
    for (;; own.Pop()) {
      const query::Ref* const ref = QUORATE_TRY(own.Peek());
      if (ref == nullptr || (!name.empty() && ref->name >= name)) {
        return ref;
      }
      note(found.deletions, ref->name, target.zero());
      QUORATE_TRY(target.Step());
    }
  };
  std::string previous;
  QUORATE_TRY(source.ForEachRef(mapping.from, [&](const query::Ref& ref) -> Status {
    if (ref.name <= previous || !ref.name.starts_with(mapping.from)) {
      return Error(Code::kInternal, "the source lists its references out of order");
    }
    previous = ref.name;
    const std::string name = mapping.to + ref.name.substr(mapping.from.size());
    const query::Ref* const same = QUORATE_TRY(delete_before(name));
    const bool exists = same != nullptr && same->name == name;
    if (!exists || same->id != ref.id) {
      note(found.updates, name, ref.id);
    }
    if (exists) {
      own.Pop();
    }
    return target.Step();
  }));
  QUORATE_TRY(delete_before(""));
  return found;
}

Status CopyInBatches(Worker& worker, const RequestContext& context,
                     const RepositoryHandle& repository, ImportSource& source,
                     std::span<const RefMove> moves) {
  while (!moves.empty()) {
    const std::span<const RefMove> batch = moves.first(std::min(moves.size(), kRefsPerBatch));
    QUORATE_TRY(CopyRefs(worker, context, repository, source, {batch.begin(), batch.end()}));
    QUORATE_FAULT("import.after_batch");
    moves = moves.subspan(batch.size());
  }
  return Ok();
}

Status CheckSameFormat(ImportSource& source, const cluster::Repository& repository) {
  return QUORATE_TRY(source.Format()) == repository.format()
             ? Ok()
             : Error(Code::kInvalidArgument, "the two repositories have different object formats");
}

}  // namespace

Status CopyRefs(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                ImportSource& source, const std::vector<RefMove>& moves) {
  QUORATE_TRY(CheckSameFormat(source, *repository));
  const auto send = [&](const query::Sink& pack) -> Status {
    const std::unique_ptr<RepositoryReader> reader =
        QUORATE_TRY(RepositoryReader::Open(worker, context, repository));
    query::Repo& target = reader->repo();
    std::set<git::ObjectId> wants;
    for (const RefMove& move : moves) {
      if (!move.value.IsZero() && !QUORATE_TRY(repository->objects().Contains(move.value))) {
        wants.insert(move.value);
      }
      QUORATE_TRY(target.Step());
    }
    return wants.empty() ? Ok() : source.SendPack({wants.begin(), wants.end()}, target, pack);
  };
  return ImportPack(worker, context, repository, send,
                    [&moves](query::Repo&) { return RefPlan{.moves = moves}; });
}

Status MirrorRefs(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                  ImportSource& source, const RefMapping& mapping) {
  QUORATE_TRY(CheckSameFormat(source, *repository));
  for (;;) {
    RefDifferences found = QUORATE_TRY(FindDifferences(
        source, QUORATE_TRY(RepositoryReader::Open(worker, context, repository))->repo(), mapping));
    // All deletions come first, because a deleted name may be in the way of a new one.
    QUORATE_TRY(CopyInBatches(worker, context, repository, source, found.deletions));
    if (found.deletions.size() == kDifferencesMax) {
      continue;
    }
    // Branches come next, so that later batches can leave out their history.
    const auto others = std::stable_partition(
        found.updates.begin(), found.updates.end(),
        [](const RefMove& move) { return move.name.starts_with("refs/heads/"); });
    QUORATE_TRY(
        CopyInBatches(worker, context, repository, source, {found.updates.begin(), others}));
    QUORATE_TRY(CopyInBatches(worker, context, repository, source, {others, found.updates.end()}));
    if (found.updates.size() < kDifferencesMax) {
      return Ok();
    }
  }
}

}  // namespace quorate::service
