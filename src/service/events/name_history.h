// NameHistory follows a name in the feed to the present name of its repository.
//
// It uses no partition ids, because a restore of the server changes them and the events of settings have none.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::service {

class NameHistory {
 public:
  // Reads the rest of the feed. It can then follow the events after `position`. Blocks.
  static Result<NameHistory> ReadAfter(const txn::Snapshot& meta, std::string_view position);

  // Returns the last name of the repository that had `name` at `position`. Returns nullopt if another repository has
  // got that name since.
  std::optional<std::string> Follow(std::string name, std::string_view position) const;

 private:
  struct Turn {
    std::string entry;  // cluster::EntryOf()
    bool is_start = false;
    std::string next_name{};  // Set if a renaming has ended the use of the name.
  };

  std::map<std::string, std::vector<Turn>> turns_;  // By name, in the order of the feed.
};

}  // namespace quorate::service
