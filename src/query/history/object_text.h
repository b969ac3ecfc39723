// What commits and tags say, for people. It accepts whatever old tools have written.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"
#include "query/history/mailmap.h"

namespace quorate::query {

struct Person {
  std::string name{};
  std::string email{};
  std::optional<std::int64_t>
      date{};              // Seconds since 1970. The largest value if the text is not a number.
  std::string timezone{};  // As written: "+0100".
};

enum class SignatureKind : std::uint8_t { kNone, kPgp, kX509, kSsh };
// By its first line.
SignatureKind KindOfSignature(std::string_view signature);

// The views point into `object`.
struct CommitText {
  ObjectId id;
  objects::SharedObject object;
  ObjectId tree{};
  std::vector<ObjectId> parents{};
  std::optional<Person> author{};
  std::optional<Person> committer{};
  std::string_view encoding{};
  SignatureKind signature = SignatureKind::kNone;
  std::string_view message{};
};
// `mailmap` may be null.
Result<CommitText> ReadCommit(Repo& repo, const ObjectId& id, const Mailmap* mailmap);

struct TagText {
  objects::SharedObject object;
  std::optional<Person> tagger{};
  std::string_view message{};  // With the signature.
};
Result<TagText> ReadTag(Repo& repo, const ObjectId& id, const Mailmap* mailmap);

struct Signed {
  std::string signature;  // Empty: there is none.
  std::string text;
};
// Of a commit's content. If it has a signature for each object format, this is the first.
Signed SplitSignedCommit(std::string_view content);
// Of a tag's content, or its message.
Signed SplitSignedTag(std::string_view content);

// The first paragraph of a message in one line, as `git log --format=%s` shows it.
std::string SubjectOf(std::string_view message);

}  // namespace quorate::query
