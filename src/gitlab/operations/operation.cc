#include "gitlab/operations/operation.h"

#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/protocol/push_report.h"
#include "gitlab/copies/sources.h"
#include "gitlab/signer.h"
#include "gitlab/traffic/rails_gate.h"
#include "query/history/revision.h"
#include "service/config_overlay.h"
#include "service/write/push_draft.h"

namespace quorate::gitlab {
namespace {

// With the status's text, which is sent twice, a detail must stay within 8 KiB of trailers.
constexpr std::size_t kDetailBytesMax = 2500;

Error RefusalOfUpdate(UpdateFault fault, std::string message) {
  return Error(Code::kInternal, std::move(message))
      .WithDetail(std::make_shared<UpdateFault>(std::move(fault)));
}

Error DeniedByGitLab(const Denial& denial, const git::PushCommand& command,
                     const std::string& user) {
  if (denial.is_rate_limited) {
    return Error(Code::kResourceExhausted, "GitLab: " + denial.message);
  }
  UpdateFault fault;
  gitaly::AccessCheckError& access = fault.access.emplace();
  access.set_error_message(AsUtf8(denial.message.substr(0, kDetailBytesMax)));
  access.set_protocol("web");
  access.set_user_id(user);
  access.set_changes(
      fmt::format("{} {} {}\n", command.old_id.ToHex(), command.new_id.ToHex(), command.ref));
  return RefusalOfUpdate(std::move(fault), "running pre-receive hooks: GitLab: " + denial.message);
}

// GitLab shows the marked lines of the output, which a hook writes last as a rule.
Error DeclinedByHook(std::string_view reason, std::string_view said) {
  said.remove_prefix(said.size() - std::min(said.size(), kDetailBytesMax));
  UpdateFault fault;
  fault.hook.emplace().set_stderr(std::string(said));
  fault.hook->set_hook_type(reason == git::reason::kHookDeclined
                                ? gitaly::CustomHookError::HOOK_TYPE_UPDATE
                                : gitaly::CustomHookError::HOOK_TYPE_PRERECEIVE);
  return RefusalOfUpdate(std::move(fault), AsUtf8(said.empty() ? reason : said));
}

Error NotMoved(const git::PushCommand& command, std::string_view reason, bool was_overtaken) {
  UpdateFault fault;
  fault.was_overtaken = was_overtaken;
  gitaly::ReferenceUpdateError& reference = fault.reference.emplace();
  reference.set_reference_name(command.ref.substr(0, kDetailBytesMax));
  reference.set_old_oid(command.old_id.ToHex());
  reference.set_new_oid(command.new_id.ToHex());
  return RefusalOfUpdate(std::move(fault), fmt::format("reference update: {}", reason));
}

Result<ObjectId> ValueOfRef(query::Repo& repo, const std::string& name) {
  const std::optional<query::Ref> ref = QUORATE_TRY(repo.host().FindRef(name));
  return ref ? ref->id : repo.zero();
}

}  // namespace

Status Operation::OpenDraft() {
  request_.caller.actor += Printable(user_.gl_id());
  draft_ =
      QUORATE_TRY(service::Draft::Open(context_.worker(), request_.caller, request_.repository));
  return Ok();
}

std::int64_t Operation::Now() const {
  return request_.backend.services.deps.clock.WallUnix() / std::chrono::seconds(1);
}

Result<ObjectId> Operation::WriteCommit(query::NewCommit commit, bool signs) {
  const GitLabOptions& options = request_.backend.options;
  if (signs && options.signs()) {
    commit.sign = [this, &options](std::string_view text) {
      return SignCommit(context_.worker(), options, text);
    };
    commit.committer.name =
        options.committer_name.empty() ? commit.committer.name : options.committer_name;
    commit.committer.email =
        options.committer_email.empty() ? commit.committer.email : options.committer_email;
  }
  return query::WriteCommit(repo(), commit);
}

Result<bool> Operation::HasBranches() {
  bool found = false;
  QUORATE_TRY(
      query::UntilEnough(repo().host().ForEachRef("refs/heads/", "", [&found](const query::Ref&) {
        found = true;
        return query::Enough();
      })));
  return found;
}

Result<std::optional<ObjectId>> Operation::FindBranch(std::string_view name) {
  const ObjectId id = QUORATE_TRY(ValueOfRef(repo(), BranchRef(name)));
  return id.IsZero() ? std::nullopt : std::optional(id);
}

Result<std::optional<ObjectId>> Operation::Expected(std::string_view hex, bool may_be_zero) {
  if (hex.empty()) {
    return std::optional<ObjectId>();
  }
  const std::optional<ObjectId> id = ObjectId::FromHex(repo().format(), hex);
  if (!id) {
    return Invalid(fmt::format("invalid expected old object ID: '{}'", Printable(hex)));
  }
  if (!(may_be_zero && id->IsZero()) && !QUORATE_TRY(repo().FindInfo(*id))) {
    return Invalid("cannot resolve expected old object ID: reference not found");
  }
  return id;
}

Result<std::unique_ptr<service::ImportSource>> Operation::OpenOther(
    const gitaly::Repository& repository) {
  const bool is_this = repository.storage_name() == target_.storage_name() &&
                       repository.relative_path() == target_.relative_path();
  if (is_this || repository.ByteSizeLong() == 0) {
    return std::unique_ptr<service::ImportSource>();
  }
  return OpenSource(context_, repository);
}

Result<ObjectId> Operation::TakeCommit(service::ImportSource* other, std::string_view revision) {
  if (other == nullptr) {
    return query::Require(repo(), revision, ObjectType::kCommit);
  }
  const std::optional<ObjectId> commit = QUORATE_TRY(other->FindCommit(revision));
  if (!commit || commit->format() != repo().format()) {
    return commit ? Error(Code::kInternal, "the two repositories have different object formats")
                  : query::UnknownRevision(revision);
  }
  QUORATE_TRY(QUORATE_TRY(repo().FindInfo(*commit)) ? Ok() : draft_->Import(*other, *commit));
  return *commit;
}

Status Operation::Update(const std::string& reference, const ObjectId& before,
                         const ObjectId& after, std::vector<std::string> push_options) {
  const git::PushCommand command{.old_id = before, .new_id = after, .ref = reference};
  // GitLab would take the rest of such a name for another change.
  if (reference.find_first_of(std::string_view("\n\0", 2)) != std::string::npos) {
    return NotMoved(command, git::reason::kFunnyRefName, /*was_overtaken=*/false);
  }
  const ObjectId seen = QUORATE_TRY(ValueOfRef(repo(), reference));
  Request attempt = context_.request();
  const std::unique_ptr<RailsGate> gate =
      MakeGate(attempt, target_, {user_.gl_id(), user_.gl_username(), "web"});
  if (command.deletes()) {
    attempt.repository = service::WithOverlay(
        attempt.repository,
        QUORATE_TRY(service::ConfigOverlay::Parse({"receive.denyDeleteCurrent=ignore"})));
  }
  const service::PushOutcome outcome = QUORATE_TRY(service::PushDraft(
      *draft_, attempt.repository, {.commands = {command}, .push_options = std::move(push_options)},
      gate.get()));
  context_.worker().fiber().AwaitCall<std::string>(
      [&](Callback<std::string> done) { gate->Tell(outcome, std::move(done)); });
  if (!outcome.report && outcome.report.error().code() == Code::kOutcomeUnknown) {
    return Error(Code::kOutcomeUnknown,
                 fmt::format("{}; ask for transaction {}", outcome.report.error().message(),
                             HexEncode(outcome.transaction)));
  }
  if (!outcome.report || outcome.failure) {
    return outcome.failure ? *outcome.failure : outcome.report.error();
  }
  if (!outcome.report->unpack_error.empty()) {
    return Error(Code::kInternal, outcome.report->unpack_error);
  }
  const std::string& refusal = outcome.report->commands.front().refusal;
  if (refusal.empty()) {
    return Ok();
  }
  if (const std::optional<Denial>& denial = gate->denial(); denial) {
    return DeniedByGitLab(*denial, command, user_.gl_id());
  }
  if (refusal == git::reason::kPreReceiveHookDeclined || refusal == git::reason::kHookDeclined) {
    return DeclinedByHook(refusal, outcome.messages);
  }
  QUORATE_TRY(draft_->Refresh());
  return NotMoved(command, refusal + ": " + outcome.messages,
                  outcome.lost_race && QUORATE_TRY(ValueOfRef(repo(), reference)) != seen);
}

Status Operation::Persist(std::string_view expected, const std::function<Status()>& attempt) {
  constexpr int kAttempts = 100;  // Each one asks GitLab.
  for (int count = 1;; ++count) {
    Status done = attempt();
    const UpdateFault* const fault = UpdateFaultOf(done);
    if (fault == nullptr || !fault->was_overtaken || !expected.empty() || count == kAttempts) {
      return done;
    }
  }
}

Result<query::Identity> IdentityOf(const gitaly::User& user, std::int64_t seconds) {
  constexpr std::size_t kZoneBytesMax = 64;
  // The library takes other names for paths.
  const std::string& name = user.timezone();
  const bool is_name = name.size() <= kZoneBytesMax && !name.starts_with('/') &&
                       name.find_first_of(std::string_view(".:\0", 3)) == std::string::npos;
  absl::TimeZone zone = absl::UTCTimeZone();
  if (!name.empty() && !(is_name && absl::LoadTimeZone(name, &zone))) {
    return Invalid(fmt::format("unknown time zone {}", Printable(name)));
  }
  query::Identity identity{.name = user.name(),
                           .email = user.email(),
                           .seconds = seconds,
                           .minutes_east = zone.At(absl::FromUnixSeconds(seconds)).offset / 60};
  for (std::string* const text : {&identity.name, &identity.email}) {
    std::erase_if(*text, [](char c) { return c == '\n' || c == '<' || c == '>'; });
  }
  return identity;
}

Status CheckFields(std::initializer_list<std::pair<bool, std::string_view>> is_set) {
  for (const auto& [set, name] : is_set) {
    QUORATE_TRY(set ? Ok() : Invalid(fmt::format("empty {}", name)));
  }
  return Ok();
}

gitaly::MergeConflictError ConflictOf(const std::vector<std::string>& paths,
                                      const std::vector<ObjectId>& commits) {
  constexpr std::size_t kOtherBytes = 300;  // The commits, the name of the type, and tags.
  gitaly::MergeConflictError conflict;
  std::size_t bytes = kOtherBytes;
  for (auto path = paths.begin();
       path != paths.end() && (bytes += path->size() + 3) <= grpc::kStatusDetailsBytesMax; ++path) {
    conflict.add_conflicting_files(*path);
  }
  for (const ObjectId& commit : commits) {
    conflict.add_conflicting_commit_ids(commit.ToHex());
  }
  return conflict;
}

Status AsPrecondition(Status status) {
  const UpdateFault* const fault = UpdateFaultOf(status);
  return fault != nullptr && fault->reference
             ? Refusal(StatusCode::kFailedPrecondition, status.error().message())
             : std::move(status);
}

}  // namespace quorate::gitlab
