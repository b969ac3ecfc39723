#include "git/object/tree_iterator.h"

#include <algorithm>
#include <compare>
#include <cstring>

namespace quorate::git {
namespace {

// Git sorts a folder as if its name ended with a slash.
std::strong_ordering CompareInTreeOrder(const TreeEntry& a, const TreeEntry& b) {
  const std::size_t common = std::min(a.name.size(), b.name.size());
  if (const auto order = a.name.substr(0, common) <=> b.name.substr(0, common);
      std::is_neq(order)) {
    return order;
  }
  const auto next = [common](const TreeEntry& entry) {
    const char end = entry.type() == ObjectType::kTree ? '/' : '\0';
    const bool ends = entry.name.size() == common;
    return std::pair(static_cast<unsigned char>(ends ? end : entry.name[common]),
                     entry.name.size());
  };
  return next(a) <=> next(b);
}

// The size of the entries with which both trees begin. It does not parse them.
std::size_t EqualEntryBytes(std::size_t id_size, std::string_view before, std::string_view after) {
  constexpr std::size_t kBlock = 128;
  const std::size_t size = std::min(before.size(), after.size());
  std::size_t equal = 0;
  while (equal + kBlock <= size &&
         std::memcmp(before.data() + equal, after.data() + equal, kBlock) == 0) {
    equal += kBlock;
  }
  while (equal < size && before[equal] == after[equal]) {
    ++equal;
  }
  std::size_t whole = equal == before.size() || equal == after.size() ? equal : 0;
  while (whole < equal) {
    const std::size_t nul = before.substr(0, equal).find('\0', whole);
    if (nul == std::string_view::npos || nul + 1 + id_size > equal) {
      break;
    }
    whole = nul + 1 + id_size;
  }
  return whole;
}

}  // namespace

Result<bool> TreeCursor::Peek() {
  if (std::string_view rest = rest_; next_size_ == 0 && !rest.empty()) {
    next_ = QUORATE_TRY(TakeTreeEntry(format_, rest));
    next_size_ = rest_.size() - rest.size();
  }
  return next_size_ > 0;
}

void TreeCursor::Skip(std::size_t bytes) {
  rest_.remove_prefix(bytes);
  next_size_ = bytes == 0 ? next_size_ : 0;
}

bool TreeCursor::SkipSame(std::string_view entry) {
  const bool is_same = rest_.starts_with(entry);
  Skip(is_same ? entry.size() : 0);
  return is_same;
}

Result<std::optional<TreeEntry>> TreeCursor::SeekTo(const TreeEntry& wanted) {
  while (QUORATE_TRY(Peek())) {
    const std::strong_ordering order = CompareInTreeOrder(next_, wanted);
    if (std::is_gt(order)) {
      break;
    }
    Skip(next_size_);
    if (std::is_eq(order)) {
      return std::optional(next_);
    }
  }
  return std::optional<TreeEntry>();
}

Result<std::optional<EntryPair>> TreeCursor::TakeDifference(TreeCursor& after) {
  for (;;) {
    const std::size_t equal = EqualEntryBytes(RawSize(format_), rest_, after.rest_);
    Skip(equal);
    after.Skip(equal);
    const bool had = QUORATE_TRY(Peek());
    const bool has = QUORATE_TRY(after.Peek());
    if (!had && !has) {
      return std::optional<EntryPair>();
    }
    const auto order = had && has ? CompareInTreeOrder(next_, after.next_) : has <=> had;
    EntryPair pair{.name = std::is_lteq(order) ? next_.name : after.next_.name,
                   .before = ObjectId::Zero(format_),
                   .after = ObjectId::Zero(format_)};
    if (std::is_lteq(order)) {
      pair.mode_before = CanonicalMode(next_.mode);
      pair.before = next_.id;
      Skip(next_size_);
    }
    if (std::is_gteq(order)) {
      pair.mode_after = CanonicalMode(after.next_.mode);
      pair.after = after.next_.id;
      after.Skip(after.next_size_);
    }
    if (pair.mode_before != pair.mode_after || pair.before != pair.after) {
      return std::optional(pair);
    }
  }
}

void TreeIterator::Enter(std::vector<TreeCursor> trees) {
  std::size_t bytes = open_bytes();
  for (const TreeCursor& tree : trees) {
    bytes += tree.bytes_left();
  }
  path_ += folders_.empty() ? "" : "/";
  folders_.push_back({std::move(trees), path_.size(), bytes});
}

Result<std::optional<EntryPair>> TreeIterator::Next() {
  for (; !folders_.empty(); folders_.pop_back()) {
    std::vector<TreeCursor>& trees = folders_.back().trees;
    if (const auto pair = QUORATE_TRY(trees[trees.size() - 2].TakeDifference(trees.back()))) {
      path_.resize(folders_.back().path_size);
      path_ += pair->name;
      return pair;
    }
  }
  return std::optional<EntryPair>();
}

}  // namespace quorate::git
