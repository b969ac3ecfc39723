// Reads a file with secrets that the configuration names.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/secret_text.h"
#include "env/file_system.h"

namespace quorate::server {

// Returns its lines: at least one, and at most `count_max`. An error names `key` and the file.
Result<std::vector<std::string>> ReadSecrets(env::FileSystem& files, std::string_view key,
                                             const std::string& path, std::size_t count_max,
                                             Blanks blanks);

}  // namespace quorate::server
