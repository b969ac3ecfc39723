// Reads trees side by side. If a tree is not sorted, an entry may be reported although it did not
// change, but no change is missed.
//
// Pure. kInvalidArgument: a tree is malformed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"

namespace quorate::git {

// One name in two trees. Modes are canonical. A missing side has mode 0 and the zero id.
struct EntryPair {
  std::string_view name;
  std::uint32_t mode_before = 0;
  std::uint32_t mode_after = 0;
  ObjectId before;
  ObjectId after;

  // A folder is never paired with a file.
  bool is_folder() const { return mode_before == kDirectoryMode || mode_after == kDirectoryMode; }
};

// A position in one tree. It parses each entry at most once.
class TreeCursor {
 public:
  // `owner` keeps the content alive.
  TreeCursor(ObjectFormat format, std::string_view content, std::shared_ptr<const void> owner)
      : format_(format), rest_(content), owner_(std::move(owner)) {}

  std::size_t bytes_left() const { return rest_.size(); }
  // Passes the next entry if it has exactly these bytes.
  bool SkipSame(std::string_view entry);
  // Passes all entries up to the name of `wanted`. Returns that of its name, unless only one of the two is a folder.
  Result<std::optional<TreeEntry>> SeekTo(const TreeEntry& wanted);
  // Moves both cursors beyond their next difference. Nothing: both have ended.
  Result<std::optional<EntryPair>> TakeDifference(TreeCursor& after);

 private:
  Result<bool> Peek();  // Sets `next_`. False at the end.
  void Skip(std::size_t bytes);

  ObjectFormat format_;
  std::string_view rest_;
  std::shared_ptr<const void> owner_;
  TreeEntry next_;
  std::size_t next_size_ = 0;  // 0: `next_` is not parsed yet.
};

// Returns the differences of two trees in the order of their paths, without recursion. The caller
// reads the folders that it wants to enter, and bounds depth() and open_bytes().
class TreeIterator {
 public:
  // Enters the top, or the folder that Next() has just returned. The last two trees are the old
  // and the new one. Any before them are only kept for others().
  void Enter(std::vector<TreeCursor> trees);
  // The name is valid until the next call.
  Result<std::optional<EntryPair>> Next();

  // These describe the last result of Next().
  const std::string& path() const { return path_; }
  std::span<TreeCursor> others() {
    return std::span(folders_.back().trees).first(folders_.back().trees.size() - 2);
  }
  std::size_t depth() const { return folders_.size(); }
  std::size_t open_bytes() const { return folders_.empty() ? 0 : folders_.back().open_bytes; }

 private:
  struct Folder {
    std::vector<TreeCursor> trees;
    std::size_t path_size;
    std::size_t open_bytes;  // With those of the folders around it.
  };
  std::vector<Folder> folders_;
  std::string path_;
};

}  // namespace quorate::git
