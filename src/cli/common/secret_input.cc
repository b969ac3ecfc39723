#include "cli/common/secret_input.h"

#include <fmt/format.h>

#include <cstddef>
#include <fstream>

namespace quorate::cli {

Result<std::string> ReadSecretFile(const std::string& path) {
  std::ifstream file(path == "-" ? "/dev/stdin" : path, std::ios::binary);
  std::string text(std::size_t{16} << 10, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.empty() || !file.eof()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} cannot be read, is empty, or is too long", path));
  }
  return text;
}

}  // namespace quorate::cli
