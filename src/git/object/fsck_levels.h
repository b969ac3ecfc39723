// FsckLevels decides which flaws of an object refuse a push, which only give a warning, and which
// are ignored.
//
// One table, keyed by the message ids of git-fsck(1), decides for both checks of a pack:
// CheckObject(), and `git index-pack --strict` for special files. A test compares its ids with those
// of the installed Git.
//
// A value type; pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::git {

enum class FsckLevel : std::uint8_t { kIgnore, kWarn, kError };

// What a flaw means for readers of the object. Each line has three levels: with receive.fsckObjects
// = true, without this variable, and with false.
enum class FsckKind : std::uint8_t {
  kUnreadable,  // error, error, error. Git cannot read the object, or lets no check pass it.
  kHarmful,     // error, error, ignore. It can harm a client that checks it out.
  kUntidy,      // error, ignore, ignore. Old tools wrote it, and Git reads it.
  kRemark,      // warn, ignore, ignore
  kOptional,    // ignore, ignore, ignore. Only for those who ask for it.
};

struct FsckMessage {
  std::string_view id;
  FsckKind kind;
};

inline constexpr std::array<FsckMessage, 57> kFsckMessages = {{
    {"nulInHeader", FsckKind::kUnreadable},
    {"unterminatedHeader", FsckKind::kUnreadable},
    {"badDate", FsckKind::kUntidy},
    {"badDateOverflow", FsckKind::kUntidy},
    {"badEmail", FsckKind::kUntidy},
    {"badName", FsckKind::kUntidy},
    {"badObjectSha1", FsckKind::kUnreadable},
    {"badParentSha1", FsckKind::kUnreadable},
    {"badTimezone", FsckKind::kUntidy},
    {"badTree", FsckKind::kUnreadable},
    {"badTreeSha1", FsckKind::kUnreadable},
    {"badType", FsckKind::kUnreadable},
    {"duplicateEntries", FsckKind::kHarmful},
    {"missingAuthor", FsckKind::kUntidy},
    {"missingCommitter", FsckKind::kUntidy},
    {"missingEmail", FsckKind::kUntidy},
    {"missingNameBeforeEmail", FsckKind::kUntidy},
    {"missingObject", FsckKind::kUnreadable},
    {"missingSpaceBeforeDate", FsckKind::kUntidy},
    {"missingSpaceBeforeEmail", FsckKind::kUntidy},
    {"missingTag", FsckKind::kUnreadable},
    {"missingTagEntry", FsckKind::kUnreadable},
    {"missingTree", FsckKind::kUnreadable},
    {"missingType", FsckKind::kUnreadable},
    {"missingTypeEntry", FsckKind::kUnreadable},
    {"multipleAuthors", FsckKind::kUntidy},
    {"treeNotSorted", FsckKind::kHarmful},
    {"unknownType", FsckKind::kUnreadable},
    {"zeroPaddedDate", FsckKind::kUntidy},
    {"gitmodulesMissing", FsckKind::kHarmful},
    {"gitmodulesBlob", FsckKind::kHarmful},
    {"gitmodulesLarge", FsckKind::kHarmful},
    {"gitmodulesName", FsckKind::kHarmful},
    {"gitmodulesSymlink", FsckKind::kHarmful},
    {"gitmodulesUrl", FsckKind::kHarmful},
    {"gitmodulesPath", FsckKind::kHarmful},
    {"gitmodulesUpdate", FsckKind::kHarmful},
    {"gitattributesMissing", FsckKind::kHarmful},
    {"gitattributesLarge", FsckKind::kHarmful},
    {"gitattributesLineLength", FsckKind::kHarmful},
    {"gitattributesBlob", FsckKind::kHarmful},
    {"emptyName", FsckKind::kUnreadable},
    {"fullPathname", FsckKind::kHarmful},
    {"hasDot", FsckKind::kHarmful},
    {"hasDotdot", FsckKind::kHarmful},
    {"hasDotgit", FsckKind::kHarmful},
    {"nullSha1", FsckKind::kHarmful},
    {"zeroPaddedFilemode", FsckKind::kUntidy},
    {"nulInCommit", FsckKind::kUntidy},
    {"badFilemode", FsckKind::kRemark},
    {"gitmodulesParse", FsckKind::kRemark},
    {"gitignoreSymlink", FsckKind::kRemark},
    {"gitattributesSymlink", FsckKind::kRemark},
    {"mailmapSymlink", FsckKind::kRemark},
    {"badTagName", FsckKind::kRemark},
    {"missingTaggerEntry", FsckKind::kRemark},
    {"extraHeaderEntry", FsckKind::kOptional},
}};

// The place of a message in the table. A wrong id in the code does not compile.
class FsckId {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): so that code reads as Git's documentation does.
  consteval FsckId(const char* id) {
    while (kFsckMessages.at(index_).id != id) {
      ++index_;
    }
  }
  constexpr std::size_t index() const { return index_; }
  constexpr std::string_view text() const { return kFsckMessages[index_].id; }

 private:
  std::size_t index_ = 0;
};

// One change of a level, as configuration has it: an id in any case; "error", "warn" or "ignore".
struct FsckChange {
  std::string id;
  std::string level;

  friend bool operator==(const FsckChange&, const FsckChange&) = default;
};

// The fsck settings of one repository.
struct FsckRules {
  std::optional<bool> fsck_objects;  // receive.fsckObjects, else transfer.fsckObjects.
  std::vector<FsckChange> changes;   // receive.fsck.<id>

  friend bool operator==(const FsckRules&, const FsckRules&) = default;
};

class FsckLevels {
 public:
  // `fsck_objects`: the value of receive.fsckObjects, if it is set.
  explicit FsckLevels(std::optional<bool> fsck_objects = std::nullopt);

  // kInvalidArgument: there is no such id, or no such level. The level of a kUnreadable message
  // always stays kError, because no program could use the object.
  Status Apply(const FsckChange& change);

  // The levels of a repository: those of its `fsckObjects` or, where that is not set, the default
  // ones with the changes for the whole server; then its own changes. A change that cannot be
  // applied is skipped.
  static FsckLevels Of(const std::vector<FsckChange>& server, const FsckRules& repository);

  FsckLevel Of(FsckId id) const { return levels_[id.index()]; }
  // The option that makes `git index-pack` validate by these levels.
  std::string IndexPackOption() const;

  friend bool operator==(const FsckLevels&, const FsckLevels&) = default;

 private:
  void ApplyAll(const std::vector<FsckChange>& changes);

  std::array<FsckLevel, kFsckMessages.size()> levels_;
};

}  // namespace quorate::git
