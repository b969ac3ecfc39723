#include "objects/internal/receive/special_files.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <memory>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/digest.h"
#include "base/text.h"
#include "git/complaints.h"
#include "git/pack/pack_writer.h"
#include "objects/internal/common/git_step.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kErrorBytesMax = 4096;
constexpr std::size_t kErrorTextBytesMax = 300;

// A later Git has checks that our table lacks. They would refuse objects that the check in process
// or another node has accepted, even in a restore. An earlier Git fails if it is given their ids.
Result<std::string> WithoutLaterChecks(std::string option, env::ChildLauncher& children,
                                       const GitPlace& place, const std::stop_token& cancelled) {
  constexpr std::string_view kPrefix = "fsck.";
  std::istringstream variables(
      QUORATE_TRY(GitStep::Run(children, place, cancelled, {"help", "--config"}, "")));
  for (std::string line; std::getline(variables, line);) {
    if (!line.starts_with(kPrefix)) {
      continue;
    }
    const std::string id = line.substr(kPrefix.size());
    if (id != "skipList" &&
        std::ranges::count(git::kFsckMessages, id, &git::FsckMessage::id) == 0) {
      option += (option == "--strict" ? "=" : ",") + id + "=ignore";
    }
  }
  return option;
}

bool IsError(std::string_view line) {
  return line.starts_with("fatal: ") || line.starts_with("error: ");
}

// Joins the lines into one short message. The first errors give the cause, so the end is cut.
std::string Shorten(std::string_view errors) {
  std::string message;
  while (!errors.empty()) {
    std::string_view line = TakeLine(errors);
    if (IsError(line)) {
      line.remove_prefix(7);
    }
    if (message.size() + line.size() < kErrorTextBytesMax && !line.empty()) {
      message += (message.empty() ? "" : "; ") + std::string(line);
    }
  }
  return message;
}

// Returns a pack with one tree for each file. Git opens the files that the trees of a pack name. The
// mode of a submodule keeps it from also demanding a blob, which PackCheck has done where that is due.
std::string NamingPack(git::ObjectFormat format, const std::vector<UnapprovedFile>& files) {
  std::string entries;
  for (const auto& [file, is_blob] : files) {
    entries += git::WholeEntry(git::ObjectType::kTree, "160000 ." + std::string(file.name) + '\0' +
                                                           std::string(file.id.raw()));
  }
  return git::SealPack(format, static_cast<std::uint32_t>(files.size()), entries);
}

// GitVerdict sorts the standard error of `git index-pack` into warnings and errors.
class GitVerdict {
 public:
  explicit GitVerdict(const SpecialFilesCheck& check) : check_(check) {}

  void TakeIn(std::string_view said);
  bool has_warned() const { return has_warned_; }
  Error Failure(int status) const;

 private:
  const SpecialFilesCheck& check_;
  std::string line_;
  std::string errors_;
  bool has_warned_ = false;
};

void GitVerdict::TakeIn(std::string_view said) {
  for (const char c : said) {
    if (c != '\n') {
      line_.append(line_.size() < kErrorBytesMax ? 1 : 0, c);
      continue;
    }
    if (line_.starts_with("warning: object ")) {
      check_.warnings.Add(line_);
      has_warned_ = true;
    } else if (errors_.size() + line_.size() < kErrorBytesMax) {
      errors_ += line_ + '\n';
    }
    line_.clear();
  }
}

Error GitVerdict::Failure(int status) const {
  if (check_.cancelled.stop_requested()) {
    return {Code::kCancelled, "the push was cancelled"};
  }
  const std::string message = Shorten(errors_);
  if (git::Complains(message, git::Complaint::kDiskIsFull)) {
    return {Code::kResourceExhausted, "the disk is full"};
  }
  if (git::Complains(errors_, git::Complaint::kStoredObjectDamaged)) {
    return {Code::kCorruption, message};
  }
  if (git::Complains(message, git::Complaint::kObjectTooLarge)) {
    return {Code::kInvalidArgument,
            "an object is larger than " + std::to_string(check_.object_bytes_max) + " bytes"};
  }
  if (status > 128) {
    return {Code::kResourceExhausted,
            "git index-pack was ended by signal " + std::to_string(status - 128)};
  }
  return {
      Code::kInvalidArgument,
      message.empty() ? "git index-pack failed with status " + std::to_string(status) : message};
}

// Returns the standard output.
Result<std::string> RunIndexPack(env::Child& child, std::string_view pack, GitVerdict& verdict) {
  child.OnStderr([&verdict](std::string_view said) { verdict.TakeIn(said); });
  // A process that has closed its input gives the reason itself.
  if (const Status written = child.Write(pack);
      !written && written.error().code() != Code::kUnavailable) {
    return written.error();
  }
  child.CloseStdin();
  std::string output;
  for (std::string piece; !(piece = QUORATE_TRY(child.ReadStdout(kErrorBytesMax))).empty();) {
    output += piece;
  }
  const int status = QUORATE_TRY(child.Wait());
  QUORATE_TRY(child.ReadStderr(0));
  verdict.TakeIn("\n");
  return status == 0 ? Result<std::string>(std::move(output)) : verdict.Failure(status);
}

}  // namespace

// Valid attributes may be invalid modules, so the name counts.
std::string Approvals::KeyOf(const git::SpecialFile& file) const {
  if (option_.empty()) {
    option_ = levels_.IndexPackOption();
  }
  return Sha256(file.id.ToHex() + std::string(file.name) + option_).ToHex();
}

bool Approvals::Contains(const git::SpecialFile& file) const {
  return cache_.approved_files.Find(KeyOf(file)).has_value();
}

void Approvals::Add(const git::SpecialFile& file) const {
  const std::string key = KeyOf(file);
  cache_.approved_files.Insert(key, true, 2 * key.size());
}

Status CheckSpecialFiles(StoreContext& context, const Quarantine& quarantine,
                         const std::vector<UnapprovedFile>& files, const SpecialFilesCheck& check) {
  if (files.empty()) {
    return Ok();
  }
  const GitPlace store = QUORATE_TRY(context.ForGit());
  // Git needs a terminator for an object, and up to 128 bytes of tables for each tree.
  const GitPlace place{
      .git_dir = store.git_dir,
      .objects = quarantine.directory() + "/special",
      .alternates = {quarantine.Place().objects, store.objects},
      .allocation_max = std::max(check.object_bytes_max + 1, files.size() * 128 + (1 << 20))};
  QUORATE_TRY(context.files.CreateDirectories(place.objects + "/pack"));
  const std::string strict = QUORATE_TRY(
      WithoutLaterChecks(check.levels.IndexPackOption(), context.children, place, check.cancelled));

  GitVerdict verdict(check);
  const std::unique_ptr<env::Child> child =
      QUORATE_TRY(context.children.Launch(GitChild(place, {"index-pack", "--stdin", strict})));
  const std::stop_callback kill(check.cancelled, [&child] { child->Kill(); });
  // For a .gitmodules that it does not find, Git only prints the id, and succeeds.
  const std::string output =
      QUORATE_TRY(RunIndexPack(*child, NamingPack(context.format, files), verdict));
  const std::set<std::string_view> unread = absl::StrSplit(output, '\n');
  if (std::ranges::any_of(files, [&unread](const UnapprovedFile& one) {
        return one.is_blob && unread.contains(one.file.id.ToHex());
      })) {
    return Error(Code::kInternal, "git index-pack has not found a .gitmodules of the push");
  }
  const Approvals approvals(*context.cache, check.levels);
  for (const auto& [file, is_blob] : files) {
    if (is_blob && !verdict.has_warned()) {
      approvals.Add(file);
    }
  }
  return Ok();
}

}  // namespace quorate::objects::internal
