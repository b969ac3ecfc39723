// Writes commits and tags with the bytes that Git gives them, and packs what a draft has made.
//
// REQUIRES: the repository's objects are a draft (objects/draft_objects.h).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "query/common/repo.h"

namespace quorate::query {

struct CommitText;

struct Identity {
  std::string name{};
  std::string email{};
  std::int64_t seconds = 0;  // Since 1970.
  int minutes_east = 0;      // Of UTC.

  // "SECONDS +HHMM"
  std::string Date() const;
};
// The author of a commit, with the names of HEAD's mailmap. kInvalidArgument: it has none.
Result<Identity> AuthorOf(Repo& repo, const ObjectId& commit);
// Returns the author as `commit` has it. kInvalidArgument: it has none.
Result<Identity> AuthorOf(const CommitText& commit);

struct NewCommit {
  ObjectId tree{};
  std::vector<ObjectId> parents{};
  Identity author{};
  Identity committer{};
  std::string message{};  // As it is stored: no newline is added.
  // Returns the signature of the commit's text, or nothing.
  std::function<Result<std::string>(std::string_view text)> sign{};
};
// Like `git commit-tree`, which also takes bytes that are not UTF-8 for Latin-1. kInvalidArgument: a name is empty, a
// date is before 1970, or a text has a NUL.
Result<ObjectId> WriteCommit(Repo& repo, const NewCommit& commit);

// Like `git mktag`. kInvalidArgument: it would refuse the tag.
Result<ObjectId> WriteTag(Repo& repo, const ObjectId& target, std::string_view name,
                          const Identity& tagger, std::string_view message);

// Writes a pack with the objects that `tips` reach and the store lacks.
Status PackNewObjects(Repo& repo, const std::vector<ObjectId>& tips, const Sink& sink);

}  // namespace quorate::query
