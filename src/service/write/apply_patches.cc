#include "service/write/apply_patches.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/complaints.h"
#include "git/object/parsed_object.h"
#include "query/files/tree.h"
#include "query/history/revision.h"
#include "query/processes/git_tools.h"
#include "query/write/plain_diff.h"

namespace quorate::service {
namespace {

constexpr std::size_t kAmSaidBytesMax = 2000;

Status CheckFitsWorkTree(query::Repo& repo, const git::ObjectId& commit) {
  constexpr std::uint64_t kBytesMax = 8ULL << 30;
  std::uint64_t bytes = 0;
  return query::WalkTree(
      repo, QUORATE_TRY(repo.ReadLinks(commit)).tree, "",
      [&](const query::Entry& entry) -> Result<bool> {
        bytes += entry.is_blob() ? QUORATE_TRY(repo.ReadInfo(entry.id)).size : 0;
        return bytes <= kBytesMax
                   ? Result<bool>(true)
                   : Error(
                         Code::kResourceExhausted,
                         "a patch that must be merged needs a commit with at most 8 GiB of files");
      });
}

// The commit with its files, and the blobs that the patches name as their bases, as far as the repository has them.
// `mailbox` is empty if no patch is merged.
Result<std::string> ListUsableObjects(query::Repo& repo, env::FileSystem& files,
                                      const git::ObjectId& parent, const std::string& mailbox) {
  constexpr std::size_t kPieceBytes = 1 << 20;
  const git::ObjectId tree = QUORATE_TRY(repo.ReadLinks(parent)).tree;
  std::set<git::ObjectId> ids = {parent, tree};
  QUORATE_TRY(query::WalkTree(repo, tree, "", [&ids](const query::Entry& entry) -> Result<bool> {
    return !entry.is_submodule() && ids.insert(entry.id).second;
  }));
  query::RecordSplitter lines('\n', [&](std::string_view line) -> Status {
    const std::string_view base = git::TakePrefix(line, "index ")
                                      ? line.substr(0, line.find_first_not_of("0123456789abcdef"))
                                      : "";
    if (const auto id = base.empty()
                            ? std::nullopt
                            : QUORATE_TRY(query::ResolveAs(repo, base, git::ObjectType::kBlob))) {
      ids.insert(*id);
    }
    return Ok();
  });
  const std::uint64_t size = mailbox.empty() ? 0 : QUORATE_TRY(files.FileSize(mailbox));
  for (std::uint64_t at = 0; at < size; at += kPieceBytes) {
    QUORATE_TRY(lines(QUORATE_TRY(files.ReadRange(mailbox, at, kPieceBytes))));
  }
  std::string list;
  for (const git::ObjectId& id : ids) {
    list += id.ToHex() + "\n";
  }
  return list;
}

// A repository in the folder of a draft. Its work tree gets no links.
class AmRepository {
 public:
  AmRepository(Draft& draft, std::string folder)
      : files_(draft.worker().services().deps.files),
        repo_(draft.repo()),
        folder_(std::move(folder)) {}

  Status Begin(const git::ObjectId& parent, bool with_files) {
    is_confined_ = false;
    QUORATE_TRY(files_.RemoveAll(folder_));
    QUORATE_TRY(files_.CreateDirectories(folder_ + "/files"));
    QUORATE_TRY(repo_.AskGit(Command(
        {"init", "--quiet",
         "--template=", fmt::format("--object-format={}", git::FormatName(repo_.format()))})));
    QUORATE_TRY(files_.WriteFile(folder_ + "/git/HEAD", parent.ToHex() + "\n"));
    QUORATE_TRY(repo_.AskGit(with_files ? Command({"read-tree", "-u", "--reset", "HEAD"})
                                        : Command({"read-tree", "HEAD"})));
    return Ok();
  }

  // After Begin(): Git sees only these objects of the store.
  Status Confine(std::string ids) {
    QUORATE_TRY(files_.CreateDirectories(folder_ + "/usable/pack"));
    QUORATE_TRY(repo_.AskGit({.arguments = {"-c", "core.fsync=none", "pack-objects", "--quiet",
                                            "--window=0", folder_ + "/usable/pack/pack"},
                              .input = std::move(ids)}));
    is_confined_ = true;
    return Ok();
  }

  // Nothing: a patch must be merged, which Git does only with files that it has checked out before.
  Result<std::optional<git::ObjectId>> Apply(const std::string& mailbox,
                                             const query::Identity& committer,
                                             const PatchOptions& options) {
    if (options.is_for_api) {
      QUORATE_TRY(files_.CreateDirectories(folder_ + "/git/info"));
      QUORATE_TRY(files_.WriteFile(folder_ + "/git/info/attributes",
                                   "* -text -ident -filter !working-tree-encoding\n"));
    }
    // Git would otherwise guess the format, and one of its formats is a list of files to read.
    query::GitCommand am = Command(
        {"-c", "advice.amWorkDir=false", "am", "--quiet", "--patch-format=mbox",
         "--quoted-cr=nowarn", options.may_use == PatchMayUse::kAnyBlob ? "--3way" : "--no-3way",
         options.is_for_api ? "--keep-cr" : "--no-keep-cr", "--", mailbox});
    am.environment.insert(am.environment.end(), {"GIT_COMMITTER_NAME=" + committer.name,
                                                 "GIT_COMMITTER_EMAIL=" + committer.email,
                                                 "GIT_COMMITTER_DATE=@" + committer.Date()});
    std::string said;
    const query::GitOutcome outcome =
        QUORATE_TRY(repo_.host().RunGit(am, [&said](std::string_view bytes) {
          said += bytes.substr(0, kAmSaidBytesMax - said.size());
          return Ok();
        }));
    if (outcome.status != 0 && git::Complains(outcome.errors, git::Complaint::kMergeOverwrites)) {
      return std::optional<git::ObjectId>();
    }
    said.erase(
        std::min(said.find('\n'), said.size()));  // The other lines are advice for a terminal.
    if (said.starts_with("Patch failed at")) {
      return options.is_for_api ? Failure(Code::kConflict, outcome, said)
                                : Error(Code::kConflict, said);
    }
    if (said.starts_with("Patch is empty") && options.is_for_api) {
      const std::string next = QUORATE_TRY(files_.ReadFile(folder_ + "/git/rebase-apply/next"));
      return Error(Code::kInvalidArgument,
                   fmt::format("mail {} has no diff; leave out cover letters and empty commits",
                               next.substr(0, next.find('\n'))));
    }
    if (outcome.status != 0) {
      return Failure(Code::kInvalidArgument, outcome, said);
    }
    return std::optional(
        QUORATE_TRY(IdInLine(QUORATE_TRY(files_.ReadFile(folder_ + "/git/HEAD")))));
  }

  // Returns the tree.
  Result<git::ObjectId> ApplyToIndex(std::string_view diff) {
    query::GitCommand apply = Command({"apply", "--cached", "--whitespace=nowarn"});
    apply.input = diff;
    const query::GitOutcome outcome =
        QUORATE_TRY(repo_.host().RunGit(apply, [](std::string_view) { return Ok(); }));
    if (outcome.status != 0) {
      const bool is_conflict =
          outcome.status == 1 || git::Complains(outcome.errors, git::Complaint::kFileMeetsFolder);
      return Failure(is_conflict ? Code::kConflict : Code::kInvalidArgument, outcome, "");
    }
    return IdInLine(QUORATE_TRY(repo_.AskGit(Command({"write-tree"}))));
  }

 private:
  query::GitCommand Command(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"-C", folder_ + "/files", "--git-dir=" + folder_ + "/git",
                                         "--work-tree=.", "-c", "core.symlinks=false", "-c",
                                         "core.fsync=none", "-c", "maintenance.auto=false"});
    query::GitCommand command{.arguments = std::move(arguments)};
    if (is_confined_) {
      command.environment.emplace_back("GIT_ALTERNATE_OBJECT_DIRECTORIES=../usable");
    }
    return command;
  }

  // `code` applies if Git has refused its input. Git exits with 1 or 128 then.
  Error Failure(Code code, const query::GitOutcome& outcome, const std::string& said) const {
    constexpr int kFatalStatus = 128;
    // Errors that are not fatal call a patch corrupt, and quote its paths.
    const bool is_fault_of_machine = git::Complains(outcome.errors, git::Complaint::kFatal) &&
                                     git::FindFaultOfMachine(outcome.errors);
    if (git::Complains(outcome.errors, git::Complaint::kDiskIsFull) ||
        git::Complains(outcome.errors, git::Complaint::kObjectTooLarge)) {
      code = Code::kResourceExhausted;
    } else if ((outcome.status != 1 && outcome.status != kFatalStatus) || is_fault_of_machine) {
      code = Code::kInternal;
    }
    std::string text =
        absl::StrReplaceAll(outcome.errors + said, {{folder_, ""}}).substr(0, kAmSaidBytesMax);
    text.erase(text.find_last_not_of('\n') + 1);
    return {code, "Git cannot apply the patch: " + text};
  }

  Result<git::ObjectId> IdInLine(std::string_view line) const {
    const auto id = git::ObjectId::FromHex(repo_.format(), line.substr(0, line.find('\n')));
    return id ? Result<git::ObjectId>(*id)
              : Error(Code::kInternal, "Git has applied a patch, and written a malformed id");
  }

  env::FileSystem& files_;
  query::Repo& repo_;
  const std::string folder_;
  bool is_confined_ = false;
};

// A patch names objects by id, and Git also finds the bytes of removed ones and of a fork's inherited objects.
Status ConfineIfNeeded(Draft& draft, AmRepository& repository, const git::ObjectId& parent,
                       PatchMayUse may_use, const std::string& mailbox) {
  const objects::ObjectStore& store = draft.repository()->objects();
  if (may_use != PatchMayUse::kOnlyParent && !store.has_dropped() &&
      !store.has_inherited_objects()) {
    return Ok();
  }
  return repository.Confine(
      QUORATE_TRY(ListUsableObjects(draft.repo(), draft.worker().services().deps.files, parent,
                                    may_use == PatchMayUse::kAnyBlob ? mailbox : "")));
}

}  // namespace

// The first attempt has an empty work tree, so Git checks out only the files that the patches change.
Result<git::ObjectId> ApplyPatches(Draft& draft, const git::ObjectId& parent,
                                   const std::string& mailbox, const query::Identity& committer,
                                   const PatchOptions& options) {
  AmRepository repository(draft, QUORATE_TRY(draft.objects().Scratch()) + "/am");
  for (const bool with_files : {false, true}) {
    QUORATE_TRY(with_files ? CheckFitsWorkTree(draft.repo(), parent)
                           : query::CheckFitsIndex(draft.repo(), parent));
    QUORATE_TRY(repository.Begin(parent, with_files));
    QUORATE_TRY(ConfineIfNeeded(draft, repository, parent, options.may_use, mailbox));
    if (const std::optional<git::ObjectId> commit =
            QUORATE_TRY(repository.Apply(mailbox, committer, options))) {
      return *commit;
    }
  }
  return Error(Code::kConflict, "Patch failed: its files cannot be merged");
}

Result<git::ObjectId> ApplyDiff(Draft& draft, const git::ObjectId& parent, std::string_view diff,
                                PatchMayUse may_use) {
  query::Repo& repo = draft.repo();
  if (const std::optional<git::ObjectId> tree = QUORATE_TRY(
          query::ApplyPlainDiff(repo, QUORATE_TRY(repo.ReadLinks(parent)).tree, diff))) {
    return *tree;
  }
  AmRepository repository(draft, QUORATE_TRY(draft.objects().Scratch()) + "/am");
  QUORATE_TRY(query::CheckFitsIndex(repo, parent));
  QUORATE_TRY(repository.Begin(parent, /*with_files=*/false));
  QUORATE_TRY(ConfineIfNeeded(draft, repository, parent, may_use, /*mailbox=*/""));
  return repository.ApplyToIndex(diff);
}

}  // namespace quorate::service
