#include "query/processes/archive_survey.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "query/processes/git_tools.h"

namespace quorate::query {
namespace {

bool IsAtOrBelow(std::string_view path, std::string_view folder) {
  return folder.empty() ||
         (path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/'));
}

bool IsInArchiveOf(const Entry& entry, std::string_view path) {
  return IsAtOrBelow(entry.path, path) || IsAtOrBelow(path, entry.path);
}

// A large file is not read, and may have any word.
Result<bool> MayMention(Repo& repo, const ObjectId& blob, std::string_view word) {
  constexpr std::uint64_t kReadBytesMax = 1 << 20;
  if (QUORATE_TRY(repo.ReadInfo(blob)).size > kReadBytesMax) {
    return true;
  }
  const objects::SharedObject file = QUORATE_TRY(repo.Read(blob, ObjectType::kBlob));
  return file.content.contains(word);
}

Result<bool> IsExported(Attributes& attributes, std::string_view path) {
  return QUORATE_TRY(attributes.Find(path, "export-ignore")).state != Attribute::State::kSet;
}

// `git archive` would succeed, and write only folders.
Status CheckArchiveHasFiles(Repo& repo, const ObjectId& tree, std::string_view path) {
  Attributes attributes(repo, tree);
  std::string ignored;
  const Status walked = WalkTree(repo, tree, "", [&](const Entry& entry) -> Result<bool> {
    if (!IsInArchiveOf(entry, path) || entry.is_submodule()) {
      return false;
    }
    if (!QUORATE_TRY(IsExported(attributes, entry.path + (entry.is_folder() ? "/" : "")))) {
      ignored = ignored.empty() ? entry.path : ignored;
      return false;
    }
    return entry.is_folder() ? Result<bool>(true) : Enough();
  });
  if (!walked) {
    return UntilEnough(walked);
  }
  const std::string reason =
      ignored.empty()
          ? "there is no file, and archives leave out the content of submodules"
          : fmt::format(
                "the attribute export-ignore leaves out all files, beginning with '{}'; "
                "download single files, or clone the repository",
                Printable(ignored));
  return Error(Code::kInvalidArgument, "the archive would be empty, because " + reason);
}

Status CollectArchivedLfsFiles(Repo& repo, const ObjectId& tree, std::string_view path,
                               ArchiveSurvey& survey) {
  constexpr std::size_t kNodeBytes = 128;
  Attributes attributes(repo, tree);
  return WalkTree(repo, tree, "", [&](const Entry& entry) -> Result<bool> {
    if (!IsInArchiveOf(entry, path)) {
      return false;
    }
    if (entry.is_folder()) {
      return IsExported(attributes, entry.path + "/");
    }
    const std::optional<git::LfsPointer> file =
        QUORATE_TRY(FindCheckedOutLfsFile(repo, attributes, entry));
    if (file && QUORATE_TRY(IsExported(attributes, entry.path))) {
      survey.lfs_files.emplace(entry.path, *file);
      QUORATE_TRY(survey.memory.Add(repo, kNodeBytes + entry.path.size()));
    }
    return false;
  });
}

}  // namespace

Result<std::optional<git::LfsPointer>> FindCheckedOutLfsFile(Repo& repo, Attributes& attributes,
                                                             const Entry& entry) {
  if ((entry.mode & git::kTypeMask) != git::kRegularMode ||
      QUORATE_TRY(repo.ReadInfo(entry.id)).size >= git::kLfsPointerBytesEnd) {
    return std::optional<git::LfsPointer>();
  }
  const objects::SharedObject blob = QUORATE_TRY(repo.Read(entry.id, ObjectType::kBlob));
  const std::optional<git::LfsPointer> pointer = git::ParseLfsPointer(blob.content);
  return pointer && QUORATE_TRY(attributes.Find(entry.path, "filter")).value == "lfs"
             ? pointer
             : std::nullopt;
}

Result<ArchiveSurvey> SurveyArchive(Repo& repo, const ObjectId& commit, std::string_view path,
                                    bool with_lfs) {
  const ObjectId tree = QUORATE_TRY(repo.ReadLinks(commit)).tree;
  ArchiveSurvey survey;
  bool may_use_lfs = false;
  QUORATE_TRY(CheckFitsIndex(repo, tree, [&](const Entry& entry) -> Status {
    if (IsInArchiveOf(entry, path)) {
      survey.entries += 1;
      survey.path_bytes += entry.path.size();
    }
    if (entry.is_blob() && entry.name() == ".gitattributes") {
      survey.may_substitute |= QUORATE_TRY(MayMention(repo, entry.id, "export-subst"));
      may_use_lfs |= QUORATE_TRY(MayMention(repo, entry.id, "filter=lfs"));
    }
    return Ok();
  }));
  QUORATE_TRY(CheckArchiveHasFiles(repo, tree, path));
  QUORATE_TRY(with_lfs && may_use_lfs ? CollectArchivedLfsFiles(repo, tree, path, survey) : Ok());
  return survey;
}

}  // namespace quorate::query
