// Parses commits, tags and trees, and accepts whatever Git's own parsers accept. CheckObject()
// checks whether an object is well-formed.
//
// Pure. Results may point into the object's content.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::git {

// The server reads no larger commit, tag or tree into its own memory to validate a push.
inline constexpr std::uint64_t kParsedObjectBytesMax = 16 << 20;

// The errors of this file: "<message id of git fsck>: <what>".
Error Malformed(std::string_view id, std::string_view what);

// One line of the headers of a commit or tag.
struct HeaderLine {
  std::string_view key;  // With the space after it. A lone space continues the header before.
  std::string_view value;
};
// Removes the first line from `rest`. Returns nothing at the empty line before the message, which
// stays, or at the end.
std::optional<HeaderLine> TakeHeaderLine(std::string_view& rest);
// The value of the first header with this HeaderLine::key.
std::optional<std::string_view> FindHeader(std::string_view headers, std::string_view key);

// "NAME <EMAIL> SECONDS ZONE". Views are empty for what the line lacks. Git shows no name without
// an address, and no blanks at the end of a name. They stay here, because GitLab expects them.
struct ParsedPerson {
  std::string_view name{};
  std::optional<std::string_view> email{};
  std::string_view seconds{};
  std::string_view zone{};
};
ParsedPerson ParsePerson(std::string_view line);

struct ParsedCommit {
  ObjectId tree;
  std::vector<ObjectId> parents;
  std::string_view rest;  // The headers after the parents, and the message.

  // When the commit was made, in seconds since 1970; 0 if Git finds no date. As in Git, a date
  // before 1970 is a very large number.
  std::uint64_t Date() const;
  // Of several such headers the last one counts, as in `git log`.
  std::optional<ParsedPerson> Author() const;
  std::optional<ParsedPerson> Committer() const;
  std::string_view Message() const;
  std::string_view Encoding() const;  // Of the names and the message. Empty: UTF-8.
};
Result<ParsedCommit> ParseCommit(ObjectFormat format, std::string_view content);

// What a walk needs of a commit.
struct CommitLinks {
  ObjectId tree{};
  std::vector<ObjectId> parents{};
  std::uint64_t date = 0;  // Of the committer.
};
Result<CommitLinks> ParseCommitLinks(ObjectFormat format, std::string_view content);

struct ParsedTag {
  ObjectId target;
  ObjectType type;  // Of the target.
  std::string_view name;
  std::string_view rest;  // The headers after the name, and the message.

  std::optional<ParsedPerson> Tagger() const;  // The first one.
  std::string_view Message() const;            // With the signature.
};
Result<ParsedTag> ParseTag(ObjectFormat format, std::string_view content);

// The kinds of modes.
inline constexpr std::uint32_t kTypeMask = 0170000;
inline constexpr std::uint32_t kDirectoryMode = 0040000;
inline constexpr std::uint32_t kRegularMode = 0100000;
inline constexpr std::uint32_t kLinkMode = 0120000;
inline constexpr std::uint32_t kSubmoduleMode = 0160000;

// One of the five modes that Git shows, whatever an old tool has written.
std::uint32_t CanonicalMode(std::uint32_t mode);

struct TreeEntry {
  std::uint32_t mode = 0;
  bool zero_padded = false;  // The mode, as it is written.
  std::string_view name;
  ObjectId id;

  // The type that the entry refers to; nullopt for a submodule.
  std::optional<ObjectType> type() const;
};
// Removes the first entry from `rest` and returns it.
Result<TreeEntry> TakeTreeEntry(ObjectFormat format, std::string_view& rest);

// A decimal number as strtoumax() reads it, which skips leading space and accepts a sign.
struct Timestamp {
  std::uint64_t seconds = 0;
  std::size_t size = 0;  // Bytes read; 0 if there is no number.
};
Timestamp ParseTimestamp(std::string_view text);

// Removes `prefix` from the front of `rest`. Returns false if it is not there.
bool TakePrefix(std::string_view& rest, std::string_view prefix);

}  // namespace quorate::git
