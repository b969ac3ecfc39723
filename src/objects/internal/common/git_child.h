// Prepares git processes that see only given objects, and no configuration of the machine or a
// user.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "env/child.h"

namespace quorate::objects::internal {

struct GitPlace {
  std::string git_dir;                      // An empty repository.
  std::string objects;                      // The directory in which git reads and writes objects.
  std::vector<std::string> alternates{};    // More directories in which it reads them.
  std::uint64_t allocation_max = 0;         // Bytes of one allocation; 0: no limit.
  std::shared_ptr<const void> hold{};       // Keeps the files of a store: see GitReaders.
  std::uint64_t processor_seconds_max = 0;  // 0: no limit.
  std::uint64_t file_bytes_max = 0;         // The same.
};

// stdin, stdout and stderr of the process are pipes. Its caches are smaller in a small container.
env::ChildOptions GitChild(const GitPlace& place, std::vector<std::string> arguments);

}  // namespace quorate::objects::internal
