#include "archive/restore/purged_tips.h"

#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "env/posix/child.h"
#include "env/posix/file_system.h"
#include "env/posix/random.h"
#include "git/rules/held_refs.h"
#include "objects/reached_objects.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kSetBackKeys = "restore/set-back/";
constexpr std::size_t kSetBackAtOnce = 1000;

// By the name of a reference. Nothing: it is deleted.
using TipValues = std::map<std::string, std::optional<txn::RefValue>>;

// Remembers its verdicts, so that a walk ends at the first object that was judged before.
class TipJudge {
 public:
  TipJudge(objects::ReachedObjects& objects, std::set<git::ObjectId> purged)
      : objects_(objects), tainted_(std::move(purged)) {}

  Result<bool> IsClean(const std::optional<txn::RefValue>& value) {
    if (!value || !value->symref.empty()) {
      return true;
    }
    if (!objects_.CanRead(value->id) || objects_.WouldReach(value->id, tainted_)) {
      tainted_.insert(value->id);
      return false;
    }
    QUORATE_TRY(objects_.Add({value->id}, {}, [](const git::ObjectId&, const Error&) {}));
    return true;
  }

 private:
  objects::ReachedObjects& objects_;
  std::set<git::ObjectId> tainted_;
};

Result<TipValues> ReadTips(const txn::Snapshot& snapshot, RepositoryId repository) {
  TipValues tips;
  if (const auto info = QUORATE_TRY(snapshot.FindRepository(repository))) {
    tips["HEAD"] = info->head;
  }
  QUORATE_TRY(snapshot.ForEachRef(repository, "", [&tips](const txn::Ref& ref) {
    if (!git::IsHeldRef(ref.name)) {  // A hold keeps no object from a purge.
      tips[ref.name] = ref.value;
    }
    return true;
  }));
  return tips;
}

Result<TipValues> PlanSetBack(cluster::Repository& repository,
                              const std::set<git::ObjectId>& purged) {
  env::PosixFileSystem files;
  env::PosixChildLauncher children;
  env::PosixRandom random;
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  const auto objects = QUORATE_TRY(objects::ReachedObjects::Open(
      repository.objects(), /*is_verified=*/true, files, children, random));
  TipJudge judge(*objects, purged);
  TipValues planned;
  for (const auto& [name, value] : QUORATE_TRY(ReadTips(snapshot, repository.id()))) {
    if (QUORATE_TRY(judge.IsClean(value))) {
      continue;
    }
    std::optional<txn::RefValue>& earlier = planned[name];
    const std::vector<txn::RefEvent> history = QUORATE_TRY(
        snapshot.History(repository.id(), name, std::numeric_limits<std::size_t>::max()));
    // The oldest value comes first, which keeps the walks short.
    for (auto event = history.rbegin(); event != history.rend(); ++event) {
      earlier = QUORATE_TRY(judge.IsClean(event->after)) ? event->after : earlier;
    }
  }
  return planned;
}

Status StageSetBack(txn::Transaction& transaction, RepositoryId repository, const TipValues& tips) {
  for (const auto& [name, value] : tips) {
    QUORATE_TRY(name == "HEAD" && value ? transaction.StageHead(repository, *value)
                                        : transaction.StageRef({.repository = repository,
                                                                .name = name,
                                                                .expected = std::nullopt,
                                                                .value = value}));
    QUORATE_TRY(transaction.StageKey(std::string(kSetBackKeys) + name, std::nullopt, "1"));
  }
  return Ok();
}

}  // namespace

Status SetBackPurgedTips(cluster::Repository& repository, const std::set<git::ObjectId>& purged,
                         const std::string& default_branch) {
  TipValues planned = QUORATE_TRY(PlanSetBack(repository, purged));
  if (const auto head = planned.find("HEAD"); head != planned.end() && !head->second) {
    head->second = txn::RefValue{.id = {}, .peeled = std::nullopt, .symref = default_branch};
  }
  while (!planned.empty()) {
    TipValues some;
    while (some.size() < kSetBackAtOnce && !planned.empty()) {
      some.insert(planned.extract(planned.begin()));
    }
    QUORATE_TRY(
        txn::RunTransaction(repository.transactions(), {}, [&](txn::Transaction& transaction) {
          return StageSetBack(transaction, repository.id(), some);
        }));
  }
  return Ok();
}

Result<std::vector<std::string>> ListSetBackTips(cluster::Repository& repository) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  std::vector<std::string> names;
  QUORATE_TRY(snapshot.ForEachKey(kSetBackKeys, [&names](std::string_view key, std::string_view) {
    names.emplace_back(key.substr(kSetBackKeys.size()));
    return true;
  }));
  return names;
}

}  // namespace quorate::archive
