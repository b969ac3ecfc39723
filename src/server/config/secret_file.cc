#include "server/config/secret_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace quorate::server {

Result<std::vector<std::string>> ReadSecrets(env::FileSystem& files, std::string_view key,
                                             const std::string& path, std::size_t count_max,
                                             Blanks blanks) {
  Result<std::string> text = files.ReadFile(path);
  if (!text) {
    return std::move(text).error().Wrap(key);
  }
  std::vector<std::string> secrets = SecretLines(*text, blanks);
  const auto is_binary = [](const std::string& line) { return line.contains('\0'); };
  if (std::ranges::any_of(secrets, is_binary)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{}: {} is not plain text; save it as UTF-8", key, path));
  }
  if (secrets.empty() || secrets.size() > count_max) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("{}: {} must have {}", key, path,
                    count_max == 1 ? "one line" : "one line, or two while the token changes"));
  }
  return secrets;
}

}  // namespace quorate::server
