#include "objects/internal/store/fsck.h"

#include <csignal>
#include <limits>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/text.h"
#include "env/child.h"
#include "env/device_error.h"
#include "git/object/parsed_object.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/read/object_sizes.h"
#include "objects/internal/store/store_context.h"
#include "objects/store_folders.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kPieceBytes = 64 << 10;
constexpr std::size_t kLineBytesMax = 4096;
constexpr std::uint64_t kLooseObjectBytesMax = 1 << 30;
constexpr std::string_view kIndexSuffix = ".idx";
constexpr std::string_view kPackSuffix = ".pack";
constexpr int kSignals = 128;  // A higher exit status: ended by a signal.

// Cuts a stream into lines. Each keeps its end only if that is CR.
class Lines {
 public:
  explicit Lines(std::function<void(std::string_view)> on_line) : on_line_(std::move(on_line)) {}

  void Add(std::string_view bytes) {
    for (const char c : bytes) {
      if (c == '\n') {
        End();
      } else if (line_.size() < kLineBytesMax) {
        line_ += c;
        if (c == '\r') {
          End();
        }
      }
    }
  }
  void End() {
    if (!line_.empty()) {
      on_line_(line_);
    }
    line_.clear();
  }

 private:
  const std::function<void(std::string_view)> on_line_;
  std::string line_;
};

bool TakeSeverity(std::string_view& line) {
  return git::TakePrefix(line, "error: ") || git::TakePrefix(line, "fatal: ");
}

}  // namespace

Result<FsckReport> Fsck::Run() {
  if (const Status checked = CheckAll(); !checked) {
    if (!env::IsDeviceError(checked.error())) {
      return checked.error();
    }
    Add(Damage::Kind::kPack, "objects", checked.error().message());
    report_.incomplete = "the disk reports an error";
  }
  return std::move(report_);
}

Status Fsck::CheckAll() {
  QUORATE_TRY(CheckFolders(context_.files, context_.root));
  QUORATE_TRY(context_.PrepareAgain());
  QUORATE_TRY(context_.indexes.Verify());
  GitPlace place = QUORATE_TRY(context_.ForGit());  // Keeps the packs that are here now.
  place.git_dir = request_.view;
  for (const Damage& lost : context_.inventory.ListLost()) {
    Add(lost.kind, lost.name, lost.reason);
  }
  QUORATE_TRY(CheckPacks());
  QUORATE_TRY(CheckLooseObjects());
  return CheckReferences(place);
}

Result<int> Fsck::RunGit(const GitPlace& place, std::vector<std::string> arguments,
                         OnLine on_output, OnLine on_error) {
  env::ChildOptions options = GitChild(place, std::move(arguments));
  options.background = true;
  Lines output(std::move(on_output));
  Lines errors(std::move(on_error));
  const std::unique_ptr<env::Child> child = QUORATE_TRY(context_.children.Launch(options));
  const std::stop_callback kill(request_.cancelled, [raw = child.get()] { raw->Kill(); });
  child->OnStderr([&errors](std::string_view bytes) { errors.Add(bytes); });
  child->CloseStdin();
  while (true) {
    const std::string piece = QUORATE_TRY(child->ReadStdout(kPieceBytes));
    if (piece.empty()) {
      break;
    }
    output.Add(piece);
  }
  const int status = QUORATE_TRY(child->Wait());
  QUORATE_TRY(child->ReadStderr(0));
  output.End();
  errors.End();
  if (request_.cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the check was stopped");
  }
  if (status == kSignals + SIGBUS) {  // Git maps packs and indexes into memory.
    errors.Add("fatal: the disk cannot deliver a part of a file\n");
    return kSignals;
  }
  if (status > kSignals) {
    return Error(Code::kResourceExhausted, "git was ended by signal " +
                                               std::to_string(status - kSignals) +
                                               "; it may have run out of memory");
  }
  return status;
}

Status Fsck::CheckPacks() {
  std::map<std::string, PackFile> readable;
  for (PackFile& pack : QUORATE_TRY(ListPacks(context_.files, context_.packs()))) {
    readable.emplace(pack.name, std::move(pack));
  }
  std::vector<std::string> packs;
  for (const std::string& name : QUORATE_TRY(context_.files.List(context_.packs()))) {
    if (name.ends_with(kIndexSuffix)) {
      packs.push_back(name.substr(0, name.size() - kIndexSuffix.size()));
    }
  }
  for (const std::string& name : packs) {
    const PackFile& pack = readable[name];
    Tell("checking pack " + std::to_string(++report_.packs) + " of " +
         std::to_string(packs.size()) + ": " + std::to_string(pack.objects) + " objects, " +
         std::to_string(pack.bytes >> 20) + " MiB");
    report_.objects += pack.objects;
    QUORATE_TRY(CheckPack(name));
  }
  return Ok();
}

Status Fsck::CheckPack(const std::string& name) {
  // Git compares each object with the one that it finds elsewhere. Here it finds none.
  const GitPlace place{context_.git_dir(), context_.git_dir() + "/objects", {}, 0};
  QUORATE_TRY(context_.files.CreateDirectories(place.objects));
  const std::string path = context_.packs() + "/" + name;
  std::string reason;
  const int status = QUORATE_TRY(RunGit(
      place, {"index-pack", "--verify", "--threads=1", "-v", path + std::string(kPackSuffix)},
      [](std::string_view) {},
      [this, &reason](std::string_view line) {
        if (TakeSeverity(line)) {
          reason += (reason.empty() ? "" : "; ") + std::string(line);
        } else if (line.ends_with('\r')) {
          Tell(line);
        }
      }));
  if (status == 0) {  // A stored pack may have entries that only `git index-pack` can read.
    const Status read = ReadEntryHeads(
        context_.format,
        {.pack = path + std::string(kPackSuffix), .index = path + std::string(kIndexSuffix)},
        request_.cancelled);
    if (read) {
      return Ok();
    }
    if (read.error().code() != Code::kInvalidArgument && read.error().code() != Code::kNotFound) {
      return read.error();
    }
    reason = read.error().message();
  }
  // In this order: housekeeping removes the index first, and a new pack gets its index last.
  const bool has_pack = context_.files.Exists(path + std::string(kPackSuffix));
  if (!context_.files.Exists(path + std::string(kIndexSuffix))) {
    return Ok();  // Housekeeping has replaced it.
  }
  Add(Damage::Kind::kPack, name + std::string(kPackSuffix),
      has_pack ? std::string_view(reason) : "missing");
  return Ok();
}

Status Fsck::CheckLooseObjects() {
  const std::vector<git::ObjectId> ids =
      QUORATE_TRY(context_.loose.List(std::numeric_limits<std::size_t>::max()));
  if (!ids.empty()) {
    Tell("checking " + std::to_string(ids.size()) + " loose objects");
  }
  for (const git::ObjectId& id : ids) {
    if (request_.cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the check was stopped");
    }
    const Result<std::optional<git::Object>> object =
        context_.reader.Find(id, kLooseObjectBytesMax);
    if (!object && object.error().code() == Code::kCorruption) {
      Add(Damage::Kind::kObject, id.ToHex(), "its file is damaged, and no pack has it");
    }
  }
  return Ok();
}

// The commit-graph and the multi-pack index could hide that an object is missing.
Status Fsck::CheckReferences(const GitPlace& place) {
  Tell("checking what the references need");
  const std::uint64_t found_before = report_.found;
  const int status = QUORATE_TRY(RunGit(
      place,
      WithoutDerivedIndexes(
          {"fsck", "--connectivity-only", "--no-dangling", "--no-reflogs", "--progress"}),
      [this](std::string_view line) {
        if (git::TakePrefix(line, "missing ")) {  // "missing blob <id>"
          const std::string type(TakeLine(line, ' '));
          Add(Damage::Kind::kObject, line, "missing " + type);
        }
      },
      [this](std::string_view line) { ReadFsckError(line); }));
  if (status == kSignals || (status != 0 && report_.found == found_before)) {
    report_.incomplete = failure_.empty() ? "git fsck failed" : failure_;
  }
  if (!report_.incomplete.empty() && report_.found == 0) {
    return Error(Code::kInternal, "the references cannot be checked: " + report_.incomplete);
  }
  return report_.found > 0 ? NamePacksWithoutIndex() : Ok();
}

void Fsck::ReadFsckError(std::string_view line) {
  if (line.ends_with('\r')) {
    Tell(line);
    return;
  }
  if (!TakeSeverity(line)) {
    return;  // Notices, such as that HEAD points at an unborn branch.
  }
  std::string_view rest = line;
  if (line.starts_with("refs/") || line.starts_with("HEAD: ")) {  // "refs/heads/a: not a commit"
    const std::string_view name = TakeLine(rest, ' ');
    std::string reason(rest);
    if (git::TakePrefix(rest, "invalid sha1 pointer ")) {
      reason = "points at " + std::string(rest) + ", which is missing";
    }
    Add(Damage::Kind::kReference, name.substr(0, name.size() - 1), reason);
    return;
  }
  // "packed object <id> (stored in <path>) is corrupt". Git ends there.
  if ((git::TakePrefix(rest, "packed object ") || git::TakePrefix(rest, "loose object ")) &&
      rest.ends_with("is corrupt")) {
    Add(Damage::Kind::kObject, TakeLine(rest, ' '), "damaged");
    failure_ = "git cannot follow the references beyond a damaged object";
    return;
  }
  if (failure_.empty()) {
    failure_ = Printable(line);
  }
}

// Git does not see such a pack. After a crash one may be left over, so it matters only if objects are
// missing. Those of the inventory are named already.
Status Fsck::NamePacksWithoutIndex() {
  for (const std::string& name : QUORATE_TRY(context_.files.List(context_.packs()))) {
    if (name.ends_with(kPackSuffix)) {
      const std::string stem = name.substr(0, name.size() - kPackSuffix.size());
      if (!context_.inventory.HasPack(stem) &&
          !context_.files.Exists(context_.packs() + "/" + stem + std::string(kIndexSuffix))) {
        Add(Damage::Kind::kPack, name, "its index is missing");
      }
    }
  }
  return Ok();
}

void Fsck::Add(Damage::Kind kind, std::string_view name, std::string_view reason) {
  report_.found += 1;
  if (report_.damages.size() < FsckReport::kDamagesMax) {
    report_.damages.push_back(
        {.kind = kind, .name = std::string(name), .reason = Printable(reason)});
  }
}

void Fsck::Tell(std::string_view line) const {
  if (request_.on_step) {
    request_.on_step(line);
  }
}

}  // namespace quorate::objects::internal
