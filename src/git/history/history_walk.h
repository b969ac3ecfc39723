// HistoryWalk lists the commits that some tips reach and others do not, like `git rev-list`.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "git/history/commit_table.h"

namespace quorate::git {

struct HistoryOptions {
  enum class Order : std::uint8_t { kDefault, kTopological, kDate };

  Order order = Order::kDefault;
  bool first_parent = false;
  bool only_tips = false;
  std::optional<std::int64_t> since{};
  std::optional<std::int64_t> until{};
  // Whether a commit changes the paths of interest; `parent` is null for a root. With it, the walk
  // simplifies the history, and removes parents from the table's nodes.
  std::function<Result<bool>(const CommitNode* parent, const CommitNode& commit)> differs{};
  // Optional with `differs`. Follows first parents past commits that do not differ from them and are not older than
  // `date_min`. Returns the commit at which it stops, which may be the given one. Run() need not visit the others.
  std::function<Result<ObjectId>(const ObjectId& commit, std::uint64_t date_min)> skip{};
};

class HistoryWalk {
 public:
  // Flags of tips, which their ancestors inherit.
  static constexpr std::uint16_t kExcluded = 1;
  static constexpr std::uint16_t kLeft = 2;  // The caller sets it.

  // `table` outlives it. REQUIRES: no commit has flags.
  HistoryWalk(CommitTable& table, HistoryOptions options)
      : table_(table), options_(std::move(options)) {}

  // REQUIRES: the node is loaded.
  void AddTip(CommitNode& node, bool excluded);
  // Call one of these two, once. Both include commits that Shows() rejects.
  Status Run(const std::function<Status(const CommitNode&)>& visit);
  // Ignores the option `order`. After a failure, `nodes` has the commits that were listed until then.
  Status ListAll(std::vector<CommitNode*>& nodes);
  bool Shows(const CommitNode& node) const {
    return !node.Has(kExcluded | kUnchanged) && !IsTooNew(node);
  }

 private:
  static constexpr std::uint16_t kQueued = 4;
  static constexpr std::uint16_t kExcludedTip = 8;
  static constexpr std::uint16_t kUnchanged = 16;  // In the paths of the walk.

  void Queue(CommitNode& node);
  Result<bool> SkipFrom(const CommitNode& node);
  Status QueueParents(CommitNode& node);
  Status Simplify(CommitNode& node);
  bool IsTooOld(const CommitNode& node) const {
    return options_.since && std::cmp_less(node.date, *options_.since);
  }
  bool IsTooNew(const CommitNode& node) const {
    return options_.until && std::cmp_greater(node.date, *options_.until);
  }

  CommitTable& table_;
  HistoryOptions options_;
  DateQueue queue_;
  bool excludes_ = false;
  bool has_sides_ = false;
};

}  // namespace quorate::git
