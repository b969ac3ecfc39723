// `quorate inspect`: prints the data of a stopped node without changing it.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace quorate::server {

struct InspectArguments {
  std::string data;
  std::string what = "summary";  // summary, log, state or packs.
  std::uint64_t partition = 0;   // 0: all.
  std::uint64_t limit = 1000;    // Lines per partition.
};

// Prints to standard output. kAlreadyExists: a running process holds the directory. kNotFound: not
// a data directory. kCorruption: names the damage after printing everything before it.
Status Inspect(const InspectArguments& arguments);

}  // namespace quorate::server
