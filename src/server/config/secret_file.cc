#include "server/config/secret_file.h"

#include <fmt/format.h>

#include <utility>

#include "gitlab/token.h"

namespace quorate::server {

Result<std::vector<std::string>> ReadSecrets(env::FileSystem& files, std::string_view key,
                                             const std::string& path, std::size_t count_max) {
  Result<std::string> text = files.ReadFile(path);
  if (!text) {
    return std::move(text).error().Wrap(key);
  }
  if (text->find('\0') != std::string::npos) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{}: {} is not plain text; save it as UTF-8, not UTF-16", key, path));
  }
  std::vector<std::string> secrets = gitlab::ParseSecrets(*text);
  if (secrets.empty() || secrets.size() > count_max) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("{}: {} must have {}", key, path,
                    count_max == 1 ? "one line" : "one line, or two while the token changes"));
  }
  return secrets;
}

}  // namespace quorate::server
