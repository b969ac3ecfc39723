// Which commits a push brought, and which files they changed, for webhooks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::hooks {

// Behaves like ObjectStore::Find().
using FindObject = std::function<Result<std::optional<git::Object>>(const git::ObjectId& id,
                                                                    std::uint64_t size_max)>;

// How much an event lists. Bytes are counted as JSON needs them.
struct EventLimits {
  std::size_t commits = 2048;        // As on GitHub.
  std::size_t text_bytes = 1 << 20;  // Of all messages, names and email addresses.
  std::size_t path_bytes = 2 << 20;  // Of all files.
};

struct CommitSummary {
  struct Person {
    std::string name;
    std::string email;
  };
  git::ObjectId id;
  git::ObjectId tree;
  std::uint64_t date_unix = 0;
  bool distinct = true;  // The default branch did not bring it.
  std::string message{};
  Person author{};
  Person committer{};
  std::vector<std::string> added{};
  std::vector<std::string> modified{};
  std::vector<std::string> removed{};
};

struct NewCommits {
  std::vector<CommitSummary> commits;  // The oldest first.
  std::optional<CommitSummary> head;   // What the reference names now, new or not.
  bool rewritten = false;              // The former commit is not an ancestor of `head`.
  bool truncated = false;              // Commits, files or text are missing.
};

struct CommitRange {
  std::optional<git::ObjectId> before;  // Nothing: the reference was created.
  git::ObjectId after;
  std::optional<git::ObjectId> default_tip;  // Nothing for the default branch itself.
};

// Lists the commits that `after` reaches and `before` does not. The default branch takes the place of a `before` that
// does not exist. Beyond a limit, the newest commits keep their details. Never fails: it leaves out what it cannot
// read. Blocks as long as `find` does.
NewCommits FindNewCommits(const CommitRange& range, const FindObject& find,
                          const EventLimits& limits);

}  // namespace quorate::hooks
