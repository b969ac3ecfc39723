#include "service/push/push.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "access/ref_limits.h"
#include "base/bytes.h"
#include "cluster/common/head_choice.h"
#include "objects/pack_owner.h"
#include "service/push/default_branch.h"
#include "service/push/first_push.h"
#include "service/push/import_push.h"
#include "service/repository_settings.h"
#include "txn/blocking.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

namespace reason = git::reason;

constexpr std::string_view kNotPartOfTransaction =
    "the transaction of this id is committed, and did not do this";
constexpr std::size_t kProgressBytesMax = 16 << 10;  // Between two calls of TakeProgress().

// Describes a conflict in one line for side band 2, worded like `git receive-pack`.
std::string Describe(std::string_view ref, const txn::Conflict& conflict) {
  switch (conflict.kind) {
    case txn::Conflict::Kind::kNameConflict:
      return fmt::format("error: cannot lock ref '{0}': '{1}' exists; cannot create '{0}'\n", ref,
                         conflict.key.name);
    case txn::Conflict::Kind::kRepositoryGone:
      return "error: the repository was deleted\n";
    case txn::Conflict::Kind::kRepositoryExists:
    case txn::Conflict::Kind::kReadChanged:
      return fmt::format("error: cannot lock ref '{}': another push was faster\n", ref);
    case txn::Conflict::Kind::kValueChanged:
      break;
  }
  if (!conflict.found.has_value()) {
    return fmt::format("error: cannot lock ref '{0}': unable to resolve reference '{0}'\n", ref);
  }
  if (!conflict.expected.has_value()) {
    return fmt::format("error: cannot lock ref '{}': reference already exists\n", ref);
  }
  return fmt::format("error: cannot lock ref '{}': is at {} but expected {}\n", ref,
                     conflict.found->id.ToHex(), conflict.expected->id.ToHex());
}

bool IsRace(const txn::Conflict& conflict) {
  return conflict.kind == txn::Conflict::Kind::kValueChanged ||
         conflict.kind == txn::Conflict::Kind::kReadChanged;
}

std::string_view ReasonOf(const txn::Conflict& conflict) {
  const bool exists = conflict.kind == txn::Conflict::Kind::kValueChanged &&
                      conflict.found.has_value() && !conflict.expected.has_value();
  return exists ? reason::kReferenceAlreadyExists : reason::kFailedToUpdateRef;
}

bool CreatesInitialBranch(const git::PushCommand& command) {
  return command.old_id.IsZero() && command.ref == kInitialBranch;
}

}  // namespace

Push::Push(std::shared_ptr<cluster::Repository> repository, git::PushRequest request,
           std::string transaction, txn::NamedBy named_by)
    : repository_(std::move(repository)),
      request_(std::move(request)),
      transaction_(std::move(transaction)),
      named_by_(named_by),
      commands_(request_.commands.size()),
      peeled_(request_.commands.size()) {
}

void Push::WritePack(std::string_view bytes) {
  QUORATE_CHECK(request_.expects_pack());
  if (unpack_failed() || bytes.empty()) {
    return;
  }
  Status written = receiver_ == nullptr ? BeginPack() : Ok();
  if (written) {
    written = CheckInputSize(bytes.size());
  }
  if (written) {
    written = receiver_->Write(bytes);
  }
  if (!written) {
    RefuseAll(written.error());
  }
}

// Reads the repository's settings for packs once, when the first bytes arrive.
Status Push::BeginPack() {
  const txn::Snapshot snapshot = QUORATE_TRY(repository_->transactions().LocalSnapshot());
  const git::SharedSettings settings =
      QUORATE_TRY(ReadSettings(snapshot, repository_->id(), OverlayOf(*repository_)));
  input_bytes_max_ = settings->max_input_bytes;
  // After a crash the store may know of a removal that has yet to be applied again.
  newest_drop_ = std::min(repository_->objects().newest_drop(), snapshot.lsn());
  fsck_rules_ = FsckRulesFor(*settings, request_);
  receiver_ = repository_->objects().NewReceiver(cancel_.get_token(), fsck_rules_);
  receiver_->BuildOn(pending_);
  receiver_->OnProgress([this](std::string_view line) { AddProgress(line); });
  return Ok();
}

void Push::FinishPack() {
  if (unpack_failed()) {
    return;
  }
  if (receiver_ == nullptr) {
    RefuseAll(Error(Code::kInvalidArgument, "the request has no pack"));
    return;
  }
  Result<std::unique_ptr<objects::QuarantinedPack>> finished = receiver_->Finish();
  messages_ += receiver_->warnings();
  if (!finished) {
    // A shallow client leaves out the history beyond its boundary. If the store lacks it too, the
    // pack breaks the closure rule.
    if (!request_.shallow.empty() && finished.error().code() == Code::kInvalidArgument) {
      RefuseRest(reason::kShallowUpdateNotAllowed);
    }
    RefuseAll(finished.error());
    return;
  }
  pack_ = std::move(*finished);
  // The commit would refuse a large pack only after its copies have reached the other replicas.
  if (pack_->record().inline_bytes.empty()) {
    if (const Status fits = quota_.Check(repository_->transactions(), pack_->record().size);
        !fits) {
      if (const Result<bool> grows = HasNewObjects(); !grows || *grows) {
        RefuseAll(fits.error());
      }
    }
  }
}

Result<std::vector<std::pair<git::ObjectId, git::Object>>> Push::CopyObjects() {
  std::vector<std::pair<git::ObjectId, git::Object>> objects;
  QUORATE_TRY(receiver_->ForEachObject(
      [&](const git::ObjectId& id, git::ObjectType /*type*/, std::uint64_t /*size*/) -> Status {
        objects.emplace_back(id, *QUORATE_TRY(receiver_->Find(id)));
        return Ok();
      }));
  return objects;
}

// Checks receive.maxInputSize and quotas. PackReceiver checks the limits of the server.
Status Push::CheckInputSize(std::size_t more) {
  input_bytes_ += more;
  if (input_bytes_max_ > 0 && input_bytes_ > input_bytes_max_) {
    return Error(Code::kInvalidArgument,
                 fmt::format("pack exceeds maximum allowed size ({} bytes)", input_bytes_max_));
  }
  return quota_.CheckPack(repository_->transactions(), input_bytes_);
}

// A line that ends with CR is replaced by the next one, as on the client's terminal.
void Push::AddProgress(std::string_view line) {
  const MutexLock lock(progress_mutex_);
  if (progress_.ends_with('\r')) {
    const std::size_t before = progress_.rfind('\n');
    progress_.resize(before == std::string::npos ? 0 : before + 1);
  }
  if (progress_.size() + line.size() <= kProgressBytesMax) {
    progress_ += line;
  }
}

std::string Push::TakeProgress() {
  const MutexLock lock(progress_mutex_);
  return std::exchange(progress_, {});
}

void Push::RefuseAll(const Error& error) {
  unpack_error_ = error.message();
  if (txn::IsQuotaRefusal(error)) {
    messages_ +=
        "hint: a clone that is behind sends old objects again; `git fetch` prevents that\n";
  }
  may_retry_ = (error.code() == Code::kResourceExhausted && !txn::IsQuotaRefusal(error)) ||
               error.code() == Code::kUnavailable;
  if (error.code() != Code::kInvalidArgument) {
    failure_ = error;
  }
  DropPack();
  RefuseRest(reason::kUnpackerError);
}

// The bytes stay if an entry may name them.
void Push::DropPack() {
  CloseQuarantine();
  static_cast<void>(pack_ != nullptr && !committed_ ? pack_->Discard() : Ok());
  pack_.reset();
  receiver_.reset();
}

// Undoes Stage(). An empty transaction waits until the winner of the conflict is applied.
Status Push::TakeBack() {
  staged_.clear();
  messages_.resize(messages_before_staging_);
  QUORATE_TRY(txn::RunTransaction(repository_->transactions(), {.is_tentative = true},
                                  [](txn::Transaction&) { return Ok(); }));
  return pack_ != nullptr ? objects::ReopenPack(*pack_) : Ok();
}

void Push::RefuseRest(std::string_view why) {
  for (Command& command : commands_) {
    if (command.refusal.empty()) {
      command.refusal = why;
    }
  }
}

Result<std::optional<txn::Transaction>> Push::Stage(const Pusher& pusher) {
  QUORATE_TRY(staged_.empty() ? Ok() : TakeBack());
  txn::TransactionOptions options;
  options.id = transaction_;
  options.named_by = named_by_;
  options.actor = pusher.actor;
  options.push_options = request_.push_options;
  options.all_or_nothing = request_.capabilities.atomic;
  options.isolation = txn::Isolation::kSerializable;
  txn::Transaction transaction = QUORATE_TRY(repository_->transactions().Begin(options));
  QUORATE_TRY(is_validated_ ? ValidateAgain(transaction, pusher)
                            : ValidateFirst(transaction, pusher));
  is_validated_ = true;
  // Checks and scripts may have taken minutes, and a removal in that time would be a conflict.
  if (repository_->objects().newest_drop() > transaction.snapshot().lsn()) {
    QUORATE_TRY(txn::AwaitSnapshot(repository_->transactions()));
    transaction = QUORATE_TRY(repository_->transactions().Begin(options));
    QUORATE_TRY(ValidateAgain(transaction, pusher));
  }
  const auto refused = [](const Command& command) { return !command.refusal.empty(); };
  if (request_.capabilities.atomic && std::ranges::any_of(commands_, refused)) {
    RefuseRest(reason::kAtomicPushFailure);
    return std::optional<txn::Transaction>();
  }
  if (head_move_ && head_move_->replaces && !options.all_or_nothing) {
    // Deleting the old default branch, writing the new one and moving HEAD must happen together.
    // That is an option of Begin(), so begin again.
    options.all_or_nothing = true;
    transaction = QUORATE_TRY(repository_->transactions().Begin(options));
    QUORATE_TRY(ValidateAgain(transaction, pusher));
  }
  // A push that was validated by rules that have changed since is a conflict. Other settings count as of its beginning, if
  // that is known to be the newest state.
  for (const std::string_view rules : {git::kProtectSection, git::kPushRuleSection}) {
    QUORATE_TRY(transaction.DeclareConfigPrefixRead(repository_->id(), rules));
  }
  if (pusher.is_tentative) {
    QUORATE_TRY(transaction.DeclareConfigPrefixRead(repository_->id(), "receive."));
    QUORATE_TRY(transaction.DeclareConfigPrefixRead(repository_->id(), "transfer."));
    if (std::ranges::any_of(request_.commands, CreatesInitialBranch)) {
      QUORATE_TRY(
          transaction.FindHead(repository_->id()));  // This node may not know of a guess yet.
    }
  }
  for (const std::string& ref : read_refs_) {
    QUORATE_TRY(transaction.DeclareRefRead(repository_->id(), ref));
  }
  QUORATE_TRY(transaction.DeclareObjectsRead());
  QUORATE_TRY(transaction.DeclareKeyRead(txn::kPurgeListKey));
  QUORATE_TRY(lfs_reads_.Declare(transaction, pusher.is_tentative));
  QUORATE_TRY(StageRefs(transaction));
  if (staged_.empty()) {
    return std::optional<txn::Transaction>();
  }
  QUORATE_TRY(pusher.gate != nullptr ? pusher.gate->Stage(transaction) : Ok());
  checked_by_commit_ = pusher.is_tentative && staged_.size() == commands_.size() && !head_move_ &&
                       !may_lack_branches_ && !transaction.has_counted_names();
  messages_before_staging_ = messages_.size();
  QUORATE_TRY(StagePack(transaction));
  return std::optional<txn::Transaction>(std::move(transaction));
}

Status Push::StagePack(txn::Transaction& transaction) {
  // Deletions need no objects. Those of refused commands would not be new to the rules at the next push.
  const bool needs_pack = std::ranges::any_of(
      staged_, [this](std::size_t i) { return !request_.commands[i].deletes(); });
  std::uint64_t bytes =
      needs_pack && pack_ != nullptr && pack_->record().objects > 0 ? pack_->record().size : 0;
  const txn::Usage usage = QUORATE_TRY(repository_->transactions().FindUsage());
  // Git sends objects again if it does not know the commits at which the server's references point.
  if (!usage.CheckFits(bytes) && !QUORATE_TRY(HasNewObjects())) {
    bytes = 0;
  }
  if (usage.CheckFits(bytes)) {
    messages_ += usage.Warnings(bytes);
  }
  if (bytes == 0) {
    return Ok();
  }
  // The log entry of a large pack contains only its digest. So the pack must be durable before
  // the commit.
  QUORATE_TRY(pack_->Persist());
  return transaction.StagePack(repository_->id(), objects::NewPackOwner(*pack_));
}

Result<bool> Push::HasNewObjects() {
  bool found = false;
  QUORATE_TRY(receiver_->ForEachObject(
      [&](const git::ObjectId& id, git::ObjectType /*type*/, std::uint64_t /*size*/) -> Status {
        found = found || !QUORATE_TRY(repository_->objects().Contains(id));
        return Ok();
      }));
  return found;
}

// After Begin(): what is removed from then on is a conflict.
Status Push::CheckPackAgain() {
  return receiver_ != nullptr && repository_->objects().newest_drop() != newest_drop_
             ? receiver_->CheckAgain()
             : Ok();
}

Status Push::ValidateFirst(txn::Transaction& transaction, const Pusher& pusher) {
  QUORATE_TRY(CheckPackAgain());
  QUORATE_TRY(DeclareUnknownValues(transaction));
  QUORATE_TRY(Validate(transaction.snapshot(), pusher));
  return pusher.scripts ? AskScripts(transaction.snapshot(), pusher) : Ok();
}

Result<bool> Push::ValidateAhead(const Pusher& pusher) {
  txn::Transaction transaction = QUORATE_TRY(repository_->transactions().Begin({}));
  QUORATE_TRY(ValidateFirst(transaction, pusher));
  is_validated_ = true;
  return std::ranges::any_of(commands_, &Command::staged);
}

Result<std::shared_ptr<objects::QuarantineReader>> Push::OpenQuarantine(env::FileSystem& files) {
  if (pack_ != nullptr) {
    quarantine_ = QUORATE_TRY(objects::QuarantineReader::Open(
        repository_->objects(), files, pack_->record(),
        [this] { return receiver_->DirectoryForGit(pack_->record()); }));
  }
  return quarantine_;
}

void Push::CloseQuarantine() {
  if (quarantine_ != nullptr) {
    std::exchange(quarantine_, nullptr)->Close();
  }
}

void Push::TakeAnswer(const PushGate::Answer& answer) {
  messages_ += answer.said;
  if (!answer.allowed) {
    RefuseRest(reason::kPreReceiveHookDeclined);
  }
}

std::vector<git::PushCommand> Push::Moves() const {
  std::vector<git::PushCommand> moves;
  for (const std::size_t index : staged_) {
    if (committed_ && commands_[index].refusal.empty()) {
      moves.push_back(request_.commands[index]);
    }
  }
  return moves;
}

// For a later snapshot. The scripts are not asked again, so only what was allowed before can be allowed now.
Status Push::ValidateAgain(txn::Transaction& transaction, const Pusher& pusher) {
  const std::vector<Command> before = commands_;
  const std::string messages = messages_;
  QUORATE_TRY(CheckPackAgain());
  QUORATE_TRY(DeclareUnknownValues(transaction));
  QUORATE_TRY(Validate(transaction.snapshot(), pusher));
  bool refuses_more = false;
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    if (!before[i].staged) {
      commands_[i] = before[i];
    }
    refuses_more = refuses_more || commands_[i].refusal != before[i].refusal;
  }
  if (!refuses_more) {
    messages_ = messages;
  }
  KeepDefaultBranch();
  return Ok();
}

Status Push::StageCopy(txn::Transaction& transaction,
                       std::vector<std::optional<git::ObjectId>> peeled, const Pusher& pusher) {
  constexpr std::size_t kSaidBytesMax = 2000;
  peeled_ = std::move(peeled);
  std::ranges::fill(commands_, Command{.refusal = "", .staged = true});
  if (pusher.scripts) {
    QUORATE_TRY(AskScripts(transaction.snapshot(), pusher));
  }
  if (const std::optional<Error> reason = ReasonOfAbort()) {
    std::string said = messages_.substr(0, messages_.find_last_not_of('\n') + 1);
    std::ranges::replace(said, '\n', ' ');
    return Error(Code::kPermissionDenied,
                 fmt::format("{} refuses {}{}{}", repository_->name(), reason->message(),
                             said.empty() ? "" : ": ", said.substr(0, kSaidBytesMax)));
  }
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    commands_[i].staged = request_.commands[i].ref != "HEAD";
  }
  QUORATE_TRY(StageRefs(transaction));
  return pack_ == nullptr ? Ok() : StagePack(transaction);
}

// Without the old commit of an update nobody can tell whether it is forced, so the update counts as allowed. It must not
// succeed because that commit arrives before this one. Then it is validated again.
Status Push::DeclareUnknownValues(txn::Transaction& transaction) {
  for (const git::PushCommand& command : request_.commands) {
    const bool is_pending = pending_ && pending_(command.old_id) != nullptr;
    if (!command.deletes() && !command.old_id.IsZero() && !is_pending &&
        !QUORATE_TRY(repository_->objects().Contains(command.old_id))) {
      QUORATE_TRY(transaction.DeclareRefRead(repository_->id(), command.ref));
    }
  }
  return Ok();
}

Status Push::StageRefs(txn::Transaction& transaction) {
  bool any_deleted = false;
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    if (commands_[i].staged) {
      QUORATE_TRY(StageOne(transaction, i));
      any_deleted = any_deleted || request_.commands[i].deletes();
    }
  }
  if (head_move_) {
    return StageHead(transaction, *head_move_);
  }
  // A deletion was allowed because HEAD points at another branch. Commit only if it still does.
  return any_deleted ? transaction.VerifyRef(repository_->id(), "HEAD", head_) : Ok();
}

Status Push::Validate(const txn::Snapshot& snapshot, const Pusher& pusher) {
  const bool inherits = pusher.table != nullptr && !request_.skips_rules;
  PushValidator validator(
      *repository_, snapshot, receiver_.get(), request_, pusher.is_among, pusher.lfs,
      pusher.find_source, pusher.table,
      inherits ? pusher.table->RulesOf(repository_->name()) : access::InheritedRules());
  const bool may_move_head = pusher.gate == nullptr && !request_.is_import && pusher.refs.empty();
  QUORATE_TRY(validator.Run(may_move_head, pusher.now));
  // The pack was checked by the settings of an earlier moment.
  const git::RepositorySettings& settings = validator.settings();
  const bool is_too_large = settings.max_input_bytes > 0 && input_bytes_ > settings.max_input_bytes;
  if (receiver_ != nullptr && (is_too_large || FsckRulesFor(settings, request_) != fsck_rules_)) {
    return Error(Code::kConflict, "the settings of the repository have just changed; push again");
  }
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    const PushValidator::Verdict& verdict = validator.verdicts()[i];
    commands_[i].refusal =
        access::IsWithinRefLimits(pusher.refs, request_.commands[i].ref)
            ? verdict.refusal
            : fmt::format("the token may write only {}", fmt::join(pusher.refs, ", "));
    commands_[i].staged = commands_[i].refusal.empty() && !verdict.needless;
    peeled_[i] = verdict.peeled;
  }
  head_ = validator.head();
  head_move_ = validator.head_move();
  may_lack_branches_ = validator.may_lack_branches();
  found_only_lfs_files_ = QUORATE_TRY(HasOnlyLfsFiles(snapshot, repository_->id()));
  lfs_reads_ = validator.TakeLfsReads();
  read_refs_ = validator.read_refs();
  messages_ += validator.messages();
  Status is_clean = pack_ == nullptr
                        ? Ok()
                        : txn::CheckBringsNoPurged(snapshot, *receiver_, repository_->format(),
                                                   pack_->record().objects);
  if (is_clean || is_clean.error().code() != Code::kInvalidArgument) {
    return is_clean;
  }
  // One command that is committed would store the whole pack.
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    if (!request_.commands[i].deletes()) {
      commands_[i] = {.refusal = is_clean.error().message()};
    }
  }
  KeepDefaultBranch();
  return Ok();
}

// What the scripts validate is what the transaction will do: it compares the old values again.
Status Push::AskScripts(const txn::Snapshot& snapshot, const Pusher& pusher) {
  hooks::Scripts::Push push{.repository = *repository_,
                            .snapshot = snapshot,
                            .user = pusher.actor.substr(0, pusher.actor.find('/')),
                            .transaction = transaction_,
                            .options = request_.push_options};
  std::vector<Command*> asked;
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    if (commands_[i].staged) {
      const git::PushCommand& command = request_.commands[i];
      push.moves.push_back({.ref = command.ref, .before = command.old_id, .after = command.new_id});
      asked.push_back(&commands_[i]);
    }
  }
  if (asked.empty()) {
    return Ok();
  }
  if (pack_ != nullptr && pack_->record().objects > 0) {
    push.new_objects = QUORATE_TRY(receiver_->DirectoryForGit(pack_->record()));
  }
  const hooks::Scripts::Verdict verdict = QUORATE_TRY(pusher.scripts(push));
  messages_ += verdict.said;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    asked[i]->refusal = verdict.refusals[i];
    asked[i]->staged = verdict.refusals[i].empty();
  }
  KeepDefaultBranch();
  return Ok();
}

// HEAD was to move from a branch that goes to one that comes. Unless the scripts allow both, it stays, and so does its
// branch.
void Push::KeepDefaultBranch() {
  const auto find = [this](std::string_view ref, bool deletes) {
    for (std::size_t i = 0; i < commands_.size(); ++i) {
      if (request_.commands[i].ref == ref && request_.commands[i].deletes() == deletes) {
        return &commands_[i];
      }
    }
    return static_cast<Command*>(nullptr);
  };
  if (!head_move_) {
    return;
  }
  Command* const comes = find(head_move_->branch, /*deletes=*/false);
  Command* const goes = head_move_->replaces ? find(head_.symref, /*deletes=*/true) : nullptr;
  const bool both = (comes == nullptr || comes->staged) && (goes == nullptr || goes->staged);
  if (both) {
    return;
  }
  if (goes != nullptr && goes->staged) {
    *goes = {.refusal = std::string(reason::kDeletionOfCurrentBranchProhibited)};
  }
  head_move_.reset();
}

// If two first pushes run concurrently, the first to commit sets HEAD. The second keeps that value
// and is not refused for it.
Status Push::StageHead(txn::Transaction& transaction, const PushValidator::HeadMove& move) const {
  const auto target =
      move.replaces ? txn::HeadTarget::kExisting : txn::HeadTarget::kExistingElseKeep;
  QUORATE_TRY(transaction.DeclareKeyRead(cluster::kHeadChoiceKey));  // A choice need not move HEAD.
  txn::RefValue value;
  value.symref = move.branch;
  return transaction.StageHead(repository_->id(), std::move(value), head_, target);
}

Status Push::StageOne(txn::Transaction& transaction, std::size_t index) {
  const git::PushCommand& command = request_.commands[index];
  txn::RefUpdate update;
  update.repository = repository_->id();
  update.name = command.ref;
  update.expected.emplace();
  if (!command.old_id.IsZero()) {
    update.expected->value =
        txn::RefValue{.id = command.old_id, .peeled = std::nullopt, .symref = ""};
  }
  if (!command.deletes()) {
    update.value = txn::RefValue{.id = command.new_id, .peeled = peeled_[index], .symref = ""};
  }
  QUORATE_TRY(transaction.StageRef(std::move(update)));
  staged_.push_back(index);
  return Ok();
}

void Push::OnCommitted(const txn::CommitOutcome& outcome) {
  committed_ = outcome.lsn.value != 0;
  QUORATE_CHECK(outcome.refs.empty() || outcome.refs.size() == staged_.size());
  for (std::size_t i = 0; i < outcome.refs.size(); ++i) {
    if (outcome.refs[i].has_value()) {
      RefuseConflict(staged_[i], *outcome.refs[i]);
    }
  }
  if (committed_ && !lost_race_ && head_move_ && !head_move_->replaces &&
      head_move_->branch == kInitialBranch) {
    messages_ += "note: main is now the default branch\n";
  }
}

void Push::RefuseConflict(std::size_t index, const txn::Conflict& conflict) {
  lost_race_ = lost_race_ || IsRace(conflict);
  commands_[index].conflicted = true;
  commands_[index].refusal = ReasonOf(conflict);
  messages_ += Describe(request_.commands[index].ref, conflict);
  if (conflict.winner.has_value()) {
    messages_ +=
        fmt::format("note: '{}' was written by transaction {}, entry {}\n", conflict.key.ToString(),
                    conflict.winner->transaction.ToHex(), conflict.winner->lsn.value);
  }
}

void Push::OnNothingDone(const Error& error) {
  const txn::Conflicts* conflicts = txn::ConflictOf(error);
  lost_race_ = conflicts == nullptr ? error.code() == Code::kConflict
                                    : std::ranges::any_of(conflicts->all, IsRace);
  if (conflicts == nullptr) {
    if (!lost_race_) {
      failure_ = error;
    }
    RefuseRest(error.message());
    return;
  }
  bool told = false;
  for (std::size_t i = 0; i < conflicts->refs.size() && i < staged_.size(); ++i) {
    if (conflicts->refs[i].has_value()) {
      RefuseConflict(staged_[i], *conflicts->refs[i]);
      told = true;
    }
  }
  if (!told) {  // The conflict is not about a reference.
    commands_.front().conflicted = true;
    messages_ += "error: " + error.message() + "\n";
  }
  RefuseRest(request_.capabilities.atomic ? reason::kAtomicPushFailure
                                          : reason::kTransactionFailed);
}

Status Push::AnswerAsBefore(const txn::Snapshot& snapshot,
                            const txn::CommittedTransaction& before) {
  repeated_ = true;
  unpack_error_.clear();
  failure_.reset();
  DropPack();
  messages_.clear();
  std::map<std::string, std::optional<txn::RefValue>> done;
  for (txn::RefEvent& event : QUORATE_TRY(snapshot.EventsOf(repository_->id(), before.lsn))) {
    done.emplace(std::move(event.name), std::move(event.after));
  }
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    const git::PushCommand& command = request_.commands[i];
    commands_[i] = {};
    const auto event = done.find(command.ref);
    const std::optional<txn::RefValue> made =
        event != done.end()
            ? event->second
            : QUORATE_TRY(snapshot.FindRefAt(repository_->id(), command.ref, before.lsn));
    const bool was_applied = command.deletes() ? !made : made && made->id == command.new_id;
    if (!was_applied) {
      commands_[i].refusal = kNotPartOfTransaction;
    }
  }
  return Ok();
}

std::optional<Error> Push::ReasonOfAbort() const {
  if (repeated_ || committed_ || !staged_.empty()) {
    return std::nullopt;
  }
  if (unpack_failed()) {
    return Error(may_retry_ ? Code::kUnavailable : Code::kInvalidArgument, unpack_error_);
  }
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    if (!commands_[i].refusal.empty()) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("{}: {}", Printable(request_.commands[i].ref), commands_[i].refusal));
    }
  }
  return std::nullopt;
}

git::PushReport Push::Report() const {
  git::PushReport report;
  report.unpack_error = unpack_error_;
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    git::CommandReport& line = report.commands.emplace_back();
    line.ref = request_.commands[i].ref;
    line.refusal = commands_[i].refusal;
  }
  return report;
}

std::string_view Push::OutcomeName() const {
  if (repeated_) {
    return "repeated";
  }
  if (unpack_failed()) {
    return "unpack_error";
  }
  std::size_t refused = 0;
  bool conflicted = false;
  for (const Command& command : commands_) {
    refused += command.refusal.empty() ? 0 : 1;
    conflicted = conflicted || command.conflicted;
  }
  if (refused == 0) {
    return "committed";
  }
  if (committed_) {
    return "partial";
  }
  return conflicted ? "conflict" : "refused";
}

}  // namespace quorate::service
