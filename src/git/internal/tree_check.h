// TreeCheck checks one tree, entry by entry: their order, and names that must not be checked out.
#pragma once

#include <string_view>
#include <vector>

#include "git/internal/flaws.h"
#include "git/object/parsed_object.h"

namespace quorate::git::internal {

class TreeCheck {
 public:
  // `flaws` and the content of the tree outlive the check.
  explicit TreeCheck(Flaws& flaws) : flaws_(flaws) {}

  // Call CheckPlace() for each entry in turn. An entry with a plain name needs no CheckName().
  void CheckPlace(const TreeEntry& entry);
  void CheckName(const TreeEntry& entry);
  // Records the remaining flaws, and returns whether one of all refuses the tree. Call it once.
  bool IsRefused();

 private:
  void CheckOrder(std::string_view name, bool is_directory);
  bool MeetsFile(std::string_view directory);

  Flaws& flaws_;
  std::string_view last_name_;
  bool last_is_directory_ = false;
  // A file and a directory of the same name are not always neighbours: "a", "a-b", "a/". So this
  // list has the files whose names a later directory can repeat, the longest last.
  std::vector<std::string_view> files_;

  bool is_refused_ = false;
  bool has_null_id_ = false;
  bool has_slash_ = false;
  bool has_dot_ = false;
  bool has_dot_dot_ = false;
  bool has_dot_git_ = false;
  bool has_padded_mode_ = false;
  bool has_bad_mode_ = false;
  bool has_duplicates_ = false;
  bool is_unsorted_ = false;
};

}  // namespace quorate::git::internal
