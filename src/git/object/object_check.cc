#include "git/object/object_check.h"

#include <utility>

#include "git/internal/file_names.h"
#include "git/internal/flaws.h"
#include "git/internal/header_check.h"
#include "git/internal/tree_check.h"
#include "git/object/parsed_object.h"

namespace quorate::git {
namespace {

using internal::Flaws;

Status CheckCommit(ObjectFormat format, std::string_view content, CheckedObject& checked,
                   Flaws& flaws) {
  const ParsedCommit commit = QUORATE_TRY(ParseCommit(format, content));
  if (internal::IsCommitRefused(content, commit, flaws)) {
    return flaws.error();
  }
  checked.references.push_back({commit.tree, ObjectType::kTree});
  for (const ObjectId& parent : commit.parents) {
    checked.references.push_back({parent, ObjectType::kCommit});
  }
  return Ok();
}

Status CheckTag(ObjectFormat format, std::string_view content, CheckedObject& checked,
                Flaws& flaws) {
  const ParsedTag tag = QUORATE_TRY(ParseTag(format, content));
  if (internal::IsTagRefused(content, tag, flaws)) {
    return flaws.error();
  }
  checked.references.push_back({tag.target, tag.type});
  return Ok();
}

// Git opens every file with such a name, except links. IsTreeRefused() validates those.
void NameSpecialFiles(const TreeEntry& entry, CheckedObject& checked) {
  if ((entry.mode & kTypeMask) == kLinkMode) {
    return;
  }
  if (internal::IsSettingsFile(entry.name, internal::kGitmodules) ||
      internal::IsSettingsFileAfterBackslash(entry.name, internal::kGitmodules)) {
    checked.special_files.push_back({internal::kGitmodules.name, entry.id});
  }
  if (internal::IsSettingsFile(entry.name, internal::kGitattributes)) {
    checked.special_files.push_back({internal::kGitattributes.name, entry.id});
  }
}

Status CheckTree(ObjectFormat format, std::string_view content, CheckedObject& checked,
                 Flaws& flaws) {
  std::vector<TreeEntry> entries;
  for (std::string_view rest = content; !rest.empty();) {
    entries.push_back(QUORATE_TRY(TakeTreeEntry(format, rest)));
  }
  if (internal::IsTreeRefused(entries, flaws)) {
    return flaws.error();
  }
  for (const TreeEntry& entry : entries) {
    NameSpecialFiles(entry, checked);
    if (const std::optional<ObjectType> type = entry.type()) {
      checked.references.push_back({entry.id, *type});
    }
  }
  return Ok();
}

Status Check(ObjectFormat format, ObjectType type, std::string_view content, CheckedObject& checked,
             Flaws& flaws) {
  switch (type) {
    case ObjectType::kCommit:
      return CheckCommit(format, content, checked, flaws);
    case ObjectType::kTree:
      return CheckTree(format, content, checked, flaws);
    case ObjectType::kTag:
      return CheckTag(format, content, checked, flaws);
    case ObjectType::kBlob:
      break;
  }
  return Ok();
}

}  // namespace

Result<CheckedObject> CheckObject(const ObjectId& id, ObjectType type, std::string_view content,
                                  const FsckLevels& levels) {
  CheckedObject checked;
  Flaws flaws(levels);
  Status status = Check(id.format(), type, content, checked, flaws);
  const std::string prefix = "object " + id.ToHex();
  if (!status) {
    return std::move(status).error().Wrap(prefix);
  }
  for (const std::string& warning : flaws.warnings()) {
    checked.warnings.emplace_back(prefix).append(": ").append(warning);
  }
  return checked;
}

}  // namespace quorate::git
