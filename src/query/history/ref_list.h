// Lists references like `git for-each-ref`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {

struct RefOrder {
  enum class Key : std::uint8_t {
    kName,
    kVersion,
    kId,
    kCreatorDate,
    kAuthorDate,
    kCommitterDate,
    kTaggerDate
  };

  Key key = Key::kName;
  bool descending = false;  // References with the same key stay in the order of their names.

  // Takes the value of --sort. Nothing: that key is not supported.
  static std::optional<RefOrder> Parse(std::string_view text);
};

struct RefQuery {
  // A pattern matches as a glob, or as a prefix up to a slash. None: all references.
  std::vector<std::string> patterns{};
  std::vector<std::string> excluded{};
  bool ignore_case = false;
  RefOrder order{};
  std::vector<ObjectId> points_at{};  // Directly, or through tags.
  // Commits. With either, a reference counts only if it leads to a commit.
  std::optional<ObjectId> contains{};
  std::optional<ObjectId> merged_into{};
  // The list begins after this reference. Fails with UnknownRevision() if the list lacks it.
  std::string after{};
};

// In the order of names it needs no memory, and reads only what the patterns can match.
Status ListRefs(Repo& repo, const RefQuery& query, const Visit<Ref>& visit);

}  // namespace quorate::query
