#include "base/api_path.h"

#include <fmt/format.h>

#include "base/percent.h"

namespace quorate {

std::string EncodePathSegments(std::string_view text) {
  const std::string enclosed = fmt::format("/{}/", text);
  const auto has = [&](const char* segment) { return enclosed.contains(segment); };
  return PercentEncode(text, has("//") || has("/./") || has("/../") ? "" : "/");
}

std::string RepositoryApiPath(std::string_view name, std::string_view resource) {
  // The server refuses such a name. With plain slashes, it would see another one.
  const bool ends_early = name.contains(".git/");
  const bool is_itself = resource.empty() || resource.starts_with('?');
  // Without a final slash, the server reads "a/consumers/b.git" as a consumer of "a".
  const bool needs_slash = !is_itself || name.substr(0, name.rfind('/')).ends_with("/consumers");
  return fmt::format("/api/v1/repositories/{}.git{}{}",
                     ends_early ? PercentEncode(name) : EncodePathSegments(name),
                     needs_slash ? "/" : "", resource);
}

}  // namespace quorate
