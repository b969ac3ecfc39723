#include "service/push/push_validator.h"

#include <fmt/format.h>

#include <utility>

#include "archive/restore/restore.h"
#include "base/bytes.h"
#include "git/default_branch.h"
#include "git/protocol/push_report.h"
#include "git/ref_name.h"
#include "git/rules/ref_patterns.h"
#include "service/push/default_branch.h"
#include "service/push/import_push.h"
#include "service/push/push_policy.h"
#include "service/repository_settings.h"

namespace quorate::service {

namespace reason = git::reason;

// Deletions are validated last: the default branch may be deleted if this push has another branch that
// can replace it.
Status PushValidator::Run(bool may_move_head, std::chrono::microseconds now) {
  auto info = QUORATE_TRY(snapshot_.FindRepository(repository_.id()));
  if (!info.has_value()) {
    return Error(Code::kNotFound, "no repository " + repository_.name());
  }
  QUORATE_TRY(archive::CheckTakesPushes(snapshot_, repository_.name()));
  head_ = std::move(info->head);
  settings_ = SettingsFor(
      QUORATE_TRY(ReadSettings(snapshot_, repository_.id(), OverlayOf(repository_))), request_);
  protections_.emplace(settings_->protections, inherited_);
  rules_.emplace(inherited_, Signers{.table = table_, .is_pusher_among = is_among_}, receiver_);
  verdicts_.resize(request_.commands.size());
  QUORATE_TRY(ValidateCommits());
  QUORATE_TRY(ValidateAll(/*deletions=*/false));

  std::optional<std::string> chosen = may_move_head ? ChooseBranch() : std::nullopt;
  const bool refuses =
      settings_->deny_delete_current == git::RepositorySettings::DenyAction::kRefuse;
  protected_branch_ = chosen && !refuses ? "" : head_.symref;
  QUORATE_TRY(ValidateAll(/*deletions=*/true));

  if (chosen && DeletesHead()) {
    head_move_ = {.branch = *std::move(chosen), .replaces = true};
  } else if (chosen && *chosen != head_.symref &&
             (QUORATE_TRY(HasNoDefaultBranch()) || QUORATE_TRY(CorrectsGuess(*chosen, now)))) {
    head_move_ = {.branch = *std::move(chosen), .replaces = false};
  } else {
    using DenyAction = git::RepositorySettings::DenyAction;
    const DenyAction deletion = settings_->deny_delete_current;
    may_lack_branches_ =
        chosen && (deletion == DenyAction::kIgnore || deletion == DenyAction::kWarn);
  }
  return ValidateNamesOfHead();
}

// A tag such as `origin/HEAD` hides the default branch, which this push or a concurrent write may change.
Status PushValidator::ValidateNamesOfHead() {
  for (std::size_t i = 0; i < verdicts_.size(); ++i) {
    const git::PushCommand& command = request_.commands[i];
    if (command.deletes() || !verdicts_[i].refusal.empty() ||
        !git::HidesDefaultBranch(command.ref)) {
      continue;
    }
    read_refs_.emplace_back("HEAD");
    if (head_move_) {
      verdicts_[i].refusal = QUORATE_TRY(ValidateByProtection(command));
    }
  }
  return Ok();
}

Status PushValidator::ValidateAll(bool deletions) {
  for (std::size_t i = 0; i < verdicts_.size(); ++i) {
    const git::PushCommand& command = request_.commands[i];
    if (command.deletes() == deletions) {
      verdicts_[i].refusal = QUORATE_TRY(Validate(command, verdicts_[i]));
    }
  }
  return Ok();
}

Result<std::string> PushValidator::Validate(const git::PushCommand& command, Verdict& verdict) {
  if (command.repeats) {
    return std::string(reason::kMultipleUpdates);
  }
  if (std::string refusal = ValidateName(command); !refusal.empty()) {
    return refusal;
  }
  if (command.ref.starts_with(kReservedRefPrefix)) {
    return std::string(command.deletes() ? reason::kDeletingHiddenRef : reason::kHiddenRef);
  }
  if (const std::string source = find_source_ ? find_source_(repository_.name(), command.ref) : "";
      !source.empty()) {
    return fmt::format("it is mirrored from {}; push there", source);
  }
  if (!command.deletes()) {
    if (std::string refusal = QUORATE_TRY(ValidateTarget(command, verdict)); !refusal.empty()) {
      return refusal;
    }
  } else if (command.old_id.IsZero() && !settings_->hidden_from_pushes.Hides(command.ref) &&
             !QUORATE_TRY(snapshot_.FindRef(repository_.id(), command.ref)).has_value()) {
    // Only without an old value. Otherwise the transaction compares it, so that the second of two
    // concurrent deletions is refused.
    messages_ += "warning: deleting a non-existent ref\n";
    verdict.needless = true;
    return std::string();
  }
  if (std::string refusal = QUORATE_TRY(ValidateByProtection(command)); !refusal.empty()) {
    return refusal;
  }
  if (std::string refusal = QUORATE_TRY(ValidateByRules(command)); !refusal.empty()) {
    return refusal;
  }
  QUORATE_TRY(WarnOfOlderBranch(command));
  return ValidateBySettings(command);
}

// A pattern such as `v*` cannot reserve the names of branches, so a writer may have taken this one before.
Status PushValidator::WarnOfOlderBranch(const git::PushCommand& command) {
  constexpr std::string_view kTags = "refs/tags/";
  if (command.deletes() || !command.ref.starts_with(kTags) || !protections_->Covers(command.ref)) {
    return Ok();
  }
  const std::string name = command.ref.substr(kTags.size());
  const std::string branch = "refs/heads/" + name;
  if (!settings_->hidden_from_fetches.Hides(branch) &&
      QUORATE_TRY(snapshot_.FindRef(repository_.id(), branch))) {
    messages_ += fmt::format(
        "warning: there is also a branch {0}, and `git clone --branch {0}` takes the branch\n",
        Printable(name));
  }
  return Ok();
}

Result<std::string> PushValidator::ValidateByRules(const git::PushCommand& command) {
  if (command.deletes()) {
    return std::string();
  }
  if (command.old_id.IsZero()) {
    if (std::string refusal = rules_->RefusalOfNewRef(command.ref); !refusal.empty()) {
      return refusal;
    }
  }
  if (commits_allowed_) {
    return std::string();
  }
  return std::string(lfs_.refusal().empty() ? "a commit of this push breaks a rule"
                                            : lfs_.refusal());
}

// All commits of the push, whatever else is wrong with it: what the repository has taken in once is not new at the
// next push.
Status PushValidator::ValidateCommits() {
  if (receiver_ == nullptr) {
    return Ok();
  }
  const git::PushRules& own = settings_->push_rules;
  const git::PushRules lfs_rules = LfsRulesOf(own, inherited_);
  rules_->AddOwn(own, lfs_.LockChecks(lfs_rules));
  std::vector<git::ObjectId> tips;
  for (const git::PushCommand& command : request_.commands) {
    if (!command.deletes()) {
      tips.push_back(command.new_id);
    }
  }
  std::string faults = QUORATE_TRY(rules_->FindFaults(tips));
  faults += QUORATE_TRY(lfs_.FindMissingFiles(lfs_rules, request_, *receiver_));
  commits_allowed_ = faults.empty();
  messages_ += faults;
  return Ok();
}

Result<std::string> PushValidator::ValidateByProtection(const git::PushCommand& command) {
  const auto forces = [this, &command]() -> Result<bool> {
    if (command.old_id.IsZero()) {
      return false;
    }
    if (command.ref.starts_with("refs/tags/")) {  // As in Git, every move of a tag is forced.
      return command.old_id != command.new_id;
    }
    const Result<bool> forward = receiver_->IsAncestor(command.old_id, command.new_id);
    if (forward || forward.error().code() != Code::kNotFound) {
      return forward ? Result<bool>(!*forward) : forward;
    }
    // One of them is not a commit, such as an annotated tag. Without the old value the transaction refuses the
    // command as a conflict.
    const auto old = QUORATE_TRY(receiver_->Find(command.old_id));
    return old.has_value();
  };
  const Protections::Neighbors neighbors{
      .is_new = command.old_id.IsZero(),
      .default_branch = head_move_ ? head_move_->branch : head_.symref,
      .has = [this](const std::string& ref) { return WillHave(ref); }};
  return protections_->Validate(
      {.ref = command.ref, .deletes = command.deletes(), .forces = forces}, {.is_among = is_among_},
      neighbors);
}

Result<bool> PushValidator::WillHave(const std::string& ref) {
  if (pushed_refs_.empty()) {
    for (const git::PushCommand& command : request_.commands) {
      pushed_refs_.insert(command.ref);
    }
  }
  if (pushed_refs_.contains(ref) || QUORATE_TRY(snapshot_.FindRef(repository_.id(), ref))) {
    return true;
  }
  read_refs_.push_back(ref);
  return false;
}

// A push may delete references whose names it could not create today.
std::string PushValidator::ValidateName(const git::PushCommand& command) {
  const bool refused = !git::IsValidRefName(command.ref) ||
                       (!command.deletes() && git::IsOneLevelRefName(command.ref));
  if (refused) {
    messages_ +=
        fmt::format("error: refusing to update funny ref '{}' remotely\n", Printable(command.ref));
    return std::string(reason::kFunnyRefName);
  }
  if (!command.deletes() && git::HasLongRefComponent(command.ref)) {
    return fmt::format("a component of the name is longer than {} bytes",
                       git::kRefComponentBytesMax);
  }
  return std::string();
}

Result<std::string> PushValidator::ValidateTarget(const git::PushCommand& command,
                                                  Verdict& verdict) {
  QUORATE_CHECK(receiver_ != nullptr);
  const Result<objects::PackReceiver::Target> target = receiver_->Resolve(command.new_id);
  if (!target && target.error().code() == Code::kNotFound) {
    return std::string(reason::kMissingNecessaryObjects);
  }
  if (!target) {
    return Error(target.error());
  }
  if (command.ref.starts_with("refs/heads/") && target->type != git::ObjectType::kCommit) {
    messages_ += fmt::format(
        "error: cannot update ref '{0}': trying to write non-commit object {1} to branch '{0}'\n",
        command.ref, command.new_id.ToHex());
    return std::string(reason::kFailedToUpdateRef);
  }
  verdict.peeled = target->peeled;
  return std::string();
}

Result<std::string> PushValidator::ValidateBySettings(const git::PushCommand& command) {
  const IsAncestor is_ancestor = [this](const git::ObjectId& ancestor,
                                        const git::ObjectId& descendant) {
    return receiver_->IsAncestor(ancestor, descendant);  // Only updates need it; they have a pack.
  };
  const PolicyVerdict verdict =
      QUORATE_TRY(ValidateByPolicy(*settings_, command, protected_branch_, is_ancestor));
  messages_ += verdict.message;
  return std::string(verdict.refusal);
}

// Chooses a default branch among those that this push creates or moves.
std::optional<std::string> PushValidator::ChooseBranch() const {
  std::vector<std::string_view> pushed;
  for (std::size_t i = 0; i < verdicts_.size(); ++i) {
    if (!request_.commands[i].deletes() && verdicts_[i].refusal.empty()) {
      pushed.push_back(request_.commands[i].ref);
    }
  }
  return git::ChooseDefaultBranch(pushed);
}

bool PushValidator::DeletesHead() const {
  for (std::size_t i = 0; i < verdicts_.size(); ++i) {
    const git::PushCommand& command = request_.commands[i];
    if (command.deletes() && command.ref == head_.symref && verdicts_[i].refusal.empty() &&
        !verdicts_[i].needless) {
      return true;
    }
  }
  return false;
}

// Returns whether the repository has no branch, and no user has chosen a default one.
Result<bool> PushValidator::HasNoDefaultBranch() const {
  return head_.symref == kInitialBranch && !QUORATE_TRY(HasBranches(snapshot_, repository_.id())) &&
         !QUORATE_TRY(IsHeadChosen(snapshot_));
}

// Returns whether HEAD goes back to `branch`, which the first push lacked and this one creates.
Result<bool> PushValidator::CorrectsGuess(std::string_view branch,
                                          std::chrono::microseconds now) const {
  return branch == kInitialBranch && !protections_->Covers(head_.symref) &&
         !QUORATE_TRY(snapshot_.FindRef(repository_.id(), branch)).has_value() &&
         QUORATE_TRY(IsHeadRecentGuess(snapshot_, repository_.id(), now));
}

}  // namespace quorate::service
