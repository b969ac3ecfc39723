// GitChild() prepares `git` processes that see only the given objects, and no configuration of the machine or a user.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "env/child.h"

namespace quorate::objects::internal {

struct GitPlace {
  std::string git_dir;                    // The path of an empty repository.
  std::string objects;                    // The directory in which git reads and writes objects.
  std::vector<std::string> alternates{};  // Git also reads objects from these directories.
  std::uint64_t allocation_max = 0;       // The most bytes of one allocation, or 0 for no limit.
  // The hold keeps the files of a store from being removed (see GitReaders).
  std::shared_ptr<const void> hold{};
  std::uint64_t processor_seconds_max = 0;  // The most processor time, or 0 for no limit.
  std::uint64_t file_bytes_max = 0;         // The most bytes of a written file, or 0 for no limit.
};

// Returns the first argument after the options "-c NAME=VALUE".
std::string CommandOf(const std::vector<std::string>& arguments);

// Returns the options for a `git` process whose stdin, stdout and stderr are pipes. In a small container the process
// gets smaller caches.
env::ChildOptions GitChild(const GitPlace& place, std::vector<std::string> arguments);

}  // namespace quorate::objects::internal
