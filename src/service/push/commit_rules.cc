#include "service/push/commit_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "access/prefix_rules.h"
#include "base/check.h"
#include "objects/query_source.h"
#include "query/common/repo.h"

namespace quorate::service {
namespace {

using SizeIfNew = Result<std::optional<std::uint64_t>>;

git::PushRuleValidator::Objects NewObjectsIn(objects::PackReceiver* pack) {
  return {.find = [pack](const git::ObjectId& id) { return pack->Find(id); },
          .new_size = [pack](const git::ObjectId& id) -> SizeIfNew {
            return pack != nullptr ? pack->SizeIfNew(id) : std::optional<std::uint64_t>();
          }};
}

git::PushRuleValidator::Objects AllObjectsIn(objects::ObjectStore& store,
                                             objects::PackReceiver* pack) {
  const std::shared_ptr<objects::FetchSource> source = store.NewFetchSource();
  return {.find =
              [&store, pack](const git::ObjectId& id) {
                return pack != nullptr ? pack->Find(id)
                                       : store.Find(id, git::kParsedObjectBytesMax);
              },
          .new_size = [source, pack](const git::ObjectId& id) -> SizeIfNew {
            const auto head = QUORATE_TRY(source->FindHead(id));
            if (!head && pack != nullptr) {
              return pack->SizeIfNew(id);
            }
            return head ? std::optional(head->size) : std::nullopt;
          }};
}

}  // namespace

CommitRules::CommitRules(access::InheritedRules inherited, Signers signers,
                         objects::PackReceiver* pack)
    : CommitRules(std::move(inherited), std::move(signers), NewObjectsIn(pack), pack) {
}

CommitRules::CommitRules(access::InheritedRules inherited, Signers signers,
                         objects::ObjectStore& store, objects::PackReceiver* pack)
    : CommitRules(std::move(inherited), std::move(signers), AllObjectsIn(store, pack), nullptr) {
}

CommitRules::CommitRules(access::InheritedRules inherited, Signers signers,
                         git::PushRuleValidator::Objects objects, objects::PackReceiver* pack)
    : inherited_(std::move(inherited)),
      signers_(std::move(signers)),
      objects_(std::move(objects)),
      pack_(pack) {
  for (const auto& rules : inherited_) {
    AddLayer(rules->prefix(), rules->push_rules());
  }
}

CommitRules::Layer& CommitRules::AddLayer(std::string_view prefix, const git::PushRules& rules) {
  Layer& layer = layers_.emplace_back(prefix, rules, objects_);
  layer.validator.CheckSignaturesWith([this, &rules](std::string_view commit) {
    return FaultOfSignature(signers_, rules.signers, commit);
  });
  return layer;
}

void CommitRules::AddOwn(const git::PushRules& rules, git::PushRuleValidator::FileChecks checks) {
  AddLayer("", rules).validator.CheckFilesWith(std::move(checks));
}

std::string CommitRules::RefusalOfNewRef(std::string_view ref) {
  constexpr std::string_view kHeads = "refs/heads/";
  if (!ref.starts_with(kHeads)) {
    return "";
  }
  for (Layer& layer : layers_) {
    if (const std::string refusal = layer.validator.RefusalOfBranch(ref.substr(kHeads.size()));
        !refusal.empty()) {
      return layer.prefix.empty() ? refusal
                                  : fmt::format("{}, by a rule of {}", refusal, layer.prefix);
    }
  }
  return "";
}

Result<std::string> CommitRules::FindFaults(const std::vector<git::ObjectId>& tips) {
  std::string faults;
  for (Layer& layer : layers_) {
    if (layer.validator.validates_commits() && !QUORATE_TRY(Allows(layer.validator, tips))) {
      QUORATE_CHECK(!layer.validator.lines().empty());
      faults += layer.validator.lines();
      faults +=
          layer.prefix.empty() ? "" : fmt::format("hint: that is a rule of {}\n", layer.prefix);
    }
  }
  return faults;
}

// An object that no tip reaches counts too, because it would not be new at the next write.
Result<bool> CommitRules::Allows(git::PushRuleValidator& validator,
                                 const std::vector<git::ObjectId>& tips) {
  bool allowed = true;
  for (const git::ObjectId& tip : tips) {
    allowed = QUORATE_TRY(validator.Allows(tip)) && allowed;
  }
  const auto validate = [&](const git::ObjectId& id, git::ObjectType type,
                            std::uint64_t size) -> Status {
    allowed = allowed && QUORATE_TRY(validator.AllowsObject(id, type, size));
    return Ok();
  };
  if (allowed && pack_ != nullptr) {
    QUORATE_TRY(pack_->ForEachObject(validate));
  }
  return allowed;
}

bool ValidatesCommits(const access::InheritedRules& inherited) {
  return std::ranges::any_of(
      inherited, [](const auto& rules) { return rules->push_rules().validate_commits(); });
}

std::string FaultsInOneLine(std::string_view faults) {
  std::string joined;
  while (!faults.empty()) {
    const std::string_view line = TakeLine(faults, '\n');
    joined.append(joined.empty() ? "" : "; ")
        .append(line.substr(line.find(' ') + 1));  // Without "error:" or "hint:".
  }
  return joined;
}

git::PushRules LfsRulesOf(const git::PushRules& own, const access::InheritedRules& inherited) {
  git::PushRules joint{.lfs_files = own.lfs_files, .lfs_locks = own.lfs_locks};
  for (const auto& rules : inherited) {
    joint.lfs_files = joint.lfs_files || rules->push_rules().lfs_files;
    joint.lfs_locks = joint.lfs_locks || rules->push_rules().lfs_locks;
  }
  return joint;
}

}  // namespace quorate::service
