#include "query/write/file_actions.h"

#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "query/write/tree_editor.h"

namespace quorate::query {
namespace {

Error FaultAt(FileFault::Kind kind, std::string_view path, std::optional<ObjectId> found = {}) {
  static constexpr std::array<std::pair<Code, std::string_view>, 8> kTexts = {{
      {Code::kInvalidArgument, "is not a path"},
      {Code::kInvalidArgument, "has two slashes in a row"},
      {Code::kInvalidArgument, "leaves the repository"},
      {Code::kInvalidArgument, "cannot be the path of a file"},
      {Code::kAlreadyExists, "exists already"},
      {Code::kAlreadyExists, "is a folder"},
      {Code::kNotFound, "is not a file"},
      {Code::kConflict, "does not have the expected content"},
  }};
  auto fault = std::make_shared<FileFault>();
  fault->kind = kind;
  fault->path = path;
  fault->found = found;
  const auto& [code, text] = kTexts.at(static_cast<std::size_t>(kind));
  return Error(code, fmt::format("'{}' {}", Printable(path), text)).WithDetail(std::move(fault));
}

// The editor keeps each folder on the paths with its whole name, so deep paths cost more than their length.
Status CheckFolderCount(const std::vector<FileAction>& actions) {
  constexpr std::size_t kFolderBytes = 300;
  constexpr std::size_t kBytesMax = 64 << 20;
  std::set<std::string_view> folders;
  std::size_t bytes = 0;
  for (const FileAction& action : actions) {
    for (const std::string_view path :
         {std::string_view(action.path), std::string_view(action.from)}) {
      for (std::size_t end = path.find('/'); end != std::string_view::npos;
           end = path.find('/', end + 1)) {
        bytes += folders.insert(path.substr(0, end)).second ? end + kFolderBytes : 0;
      }
    }
    if (bytes > kBytesMax) {
      return Error(Code::kResourceExhausted, "the paths of the commit have too many folders");
    }
  }
  return Ok();
}

class ActionRunner {
 public:
  ActionRunner(Repo& repo, const ObjectId& tree) : repo_(repo), editor_(repo, tree) {}

  Status Apply(const FileAction& action) {
    using Kind = FileAction::Kind;
    const std::string& subject = action.kind == Kind::kMove ? action.from : action.path;
    const std::optional<Entry> old = QUORATE_TRY(editor_.Find(subject));
    if (action.expected && *action.expected != (old ? old->id : repo_.zero())) {
      return FaultAt(FileFault::Kind::kNotAsExpected, subject,
                     old ? std::optional(old->id) : std::nullopt);
    }
    QUORATE_TRY(action.kind == Kind::kMove ? Ok() : CheckFolderIsKept(action, old));
    if (action.kind == Kind::kCreateFolder) {
      return CreateFolder(subject, old);
    }
    if (action.kind == Kind::kCreate || (action.kind == Kind::kWrite && !old)) {
      return Create({.path = subject, .mode = kPlainFileMode, .id = repo_.empty_blob()}, action);
    }
    if (!old || (action.kind != Kind::kDelete && !old->is_blob())) {
      return FaultAt(FileFault::Kind::kNoFile, subject);
    }
    if (action.kind != Kind::kDelete && action.kind != Kind::kMove) {
      return editor_.Set(Changed(*old, action));
    }
    QUORATE_TRY(editor_.Remove(subject));
    return action.kind == Kind::kMove ? Create(*old, action) : Ok();
  }

  Result<ObjectId> Finish() { return editor_.Finish(); }

 private:
  static Entry Changed(Entry entry, const FileAction& action) {
    entry.path = action.path;
    entry.id = action.blob.value_or(entry.id);
    if (action.is_link && (*action.is_link || entry.mode == git::kLinkMode)) {
      entry.mode = *action.is_link ? git::kLinkMode : kPlainFileMode;
    }
    if (action.executable && (*action.executable || entry.mode == kExecutableFileMode)) {
      entry.mode = *action.executable ? kExecutableFileMode : kPlainFileMode;
    }
    return entry;
  }

  static Status CheckFolderIsKept(const FileAction& action, const std::optional<Entry>& old) {
    return action.keeps_folder && old && !old->is_blob()
               ? Status(FaultAt(FileFault::Kind::kFolderExists, action.path))
               : Ok();
  }

  Status Create(const Entry& model, const FileAction& action) {
    const std::optional<Entry> old = QUORATE_TRY(editor_.Find(action.path));
    if (old && old->is_blob()) {
      return FaultAt(FileFault::Kind::kFileExists, action.path);
    }
    QUORATE_TRY(CheckFolderIsKept(action, old));
    return editor_.Set(Changed(model, action));
  }

  Status CreateFolder(const std::string& path, const std::optional<Entry>& old) {
    if (old) {
      return FaultAt(old->is_blob() ? FileFault::Kind::kFileExists : FileFault::Kind::kFolderExists,
                     path);
    }
    return editor_.Set({path + "/.gitkeep", kPlainFileMode,
                        QUORATE_TRY(repo_.objects().Write(ObjectType::kBlob, ""))});
  }

  Repo& repo_;
  TreeEditor editor_;
};

}  // namespace

const FileFault* FileFaultOf(const Error& error) {
  return dynamic_cast<const FileFault*>(error.detail());
}

Result<std::string> CheckFilePath(std::string_view path) {
  constexpr std::size_t kPathBytesMax = 4096;
  if (path.empty() || path.contains("//")) {
    return FaultAt(path.empty() ? FileFault::Kind::kEmptyPath : FileFault::Kind::kInvalidPath,
                   path);
  }
  std::optional<std::string> clean = CleanPath(path.substr(path.starts_with('/') ? 1 : 0));
  if (!clean) {
    return FaultAt(FileFault::Kind::kOutside, path);
  }
  if (clean->empty() || clean->size() > kPathBytesMax || clean->contains('\0') ||
      ("/" + *clean + "/").find("/.git/") != std::string::npos) {
    return FaultAt(FileFault::Kind::kForbiddenPath, clean->empty() ? "." : *clean);
  }
  return *std::move(clean);
}

Result<ObjectId> ApplyActions(Repo& repo, const ObjectId& tree,
                              const std::vector<FileAction>& actions) {
  QUORATE_TRY(CheckFolderCount(actions));
  ActionRunner runner(repo, tree);
  for (const FileAction& action : actions) {
    QUORATE_TRY(repo.Step());
    QUORATE_TRY(runner.Apply(action));
  }
  return runner.Finish();
}

}  // namespace quorate::query
