#include "git/object/object_check.h"

#include <utility>

#include "git/internal/file_names.h"
#include "git/internal/flaws.h"
#include "git/internal/header_check.h"
#include "git/internal/tree_check.h"
#include "git/object/parsed_object.h"
#include "git/object/tree_iterator.h"

namespace quorate::git {
namespace {

using internal::Flaws;

Status CheckCommit(ObjectFormat format, std::string_view content, const ObjectFindings& findings,
                   Flaws& flaws) {
  const ParsedCommit commit = QUORATE_TRY(ParseCommit(format, content));
  if (internal::IsCommitRefused(content, commit, flaws)) {
    return flaws.error();
  }
  findings.on_reference({commit.tree, ObjectType::kTree});
  for (const ObjectId& parent : commit.parents) {
    findings.on_reference({parent, ObjectType::kCommit});
  }
  return Ok();
}

Status CheckTag(ObjectFormat format, std::string_view content, const ObjectFindings& findings,
                Flaws& flaws) {
  const ParsedTag tag = QUORATE_TRY(ParseTag(format, content));
  if (internal::IsTagRefused(content, tag, flaws)) {
    return flaws.error();
  }
  findings.on_reference({tag.target, tag.type});
  return Ok();
}

// Git opens every file with such a name, except links. TreeCheck validates those.
void NameSpecialFiles(const TreeEntry& entry, const ObjectFindings& findings) {
  if ((entry.mode & kTypeMask) == kLinkMode) {
    return;
  }
  if (internal::IsSettingsFile(entry.name, internal::kGitmodules) ||
      internal::IsSettingsFileAfterBackslash(entry.name, internal::kGitmodules)) {
    findings.on_special_file({internal::kGitmodules.name, entry.id});
  }
  if (internal::IsSettingsFile(entry.name, internal::kGitattributes)) {
    findings.on_special_file({internal::kGitattributes.name, entry.id});
  }
}

// Moves `former` beyond the name of `entry`, whose bytes are `written`.
bool HasEntry(TreeCursor& former, const TreeEntry& entry, std::string_view written) {
  if (former.SkipSame(written)) {
    return true;
  }
  const Result<std::optional<TreeEntry>> found = former.SeekTo(entry);
  return found && *found && (*found)->id == entry.id && (*found)->type() == entry.type();
}

Status CheckTree(ObjectFormat format, std::string_view content, const ObjectFindings& findings,
                 TreeCursor former, Flaws& flaws) {
  internal::TreeCheck check(flaws);
  for (std::string_view rest = content; !rest.empty();) {
    const std::string_view before = rest;
    const TreeEntry entry = QUORATE_TRY(TakeTreeEntry(format, rest));
    check.CheckPlace(entry);
    if (!internal::IsPlainName(entry.name)) {
      check.CheckName(entry);
      NameSpecialFiles(entry, findings);
    }
    if (!HasEntry(former, entry, before.substr(0, before.size() - rest.size()))) {
      if (const std::optional<ObjectType> type = entry.type()) {
        findings.on_reference({entry.id, *type});
      }
    }
  }
  return check.IsRefused() ? Status(flaws.error()) : Ok();
}

}  // namespace

Status CheckObject(const ObjectId& id, ObjectType type, std::string_view content,
                   const FsckLevels& levels, const ObjectFindings& findings,
                   std::string_view former) {
  const ObjectFormat format = id.format();
  Flaws flaws(levels);
  Status status = Ok();
  if (type == ObjectType::kCommit) {
    status = CheckCommit(format, content, findings, flaws);
  } else if (type == ObjectType::kTree) {
    status = CheckTree(format, content, findings, TreeCursor(format, former, nullptr), flaws);
  } else if (type == ObjectType::kTag) {
    status = CheckTag(format, content, findings, flaws);
  }
  if (!status) {
    return std::move(status).error().Wrap("object " + id.ToHex());
  }
  for (const std::string& warning : flaws.warnings()) {
    findings.on_warning("object " + id.ToHex() + ": " + warning);
  }
  return Ok();
}

}  // namespace quorate::git
