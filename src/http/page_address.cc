#include "http/page_address.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "base/percent.h"
#include "git/repository_name.h"

namespace quorate::http {
namespace {

bool IsViewSuffix(std::string_view text) {
  constexpr std::string_view kMark = "/-/";
  return text.starts_with(kMark) && text.size() > kMark.size() &&
         std::ranges::all_of(text.substr(kMark.size()),
                             [](char c) { return (c >= 'a' && c <= 'z') || c == '-'; });
}

bool IsPathOfName(std::string_view path) {
  const std::optional<std::string> decoded = PercentDecode(path);
  return decoded && path.starts_with('/') && git::CheckRepositoryName(decoded->substr(1));
}

}  // namespace

PageAddress ClassifyPageAddress(std::string_view path) {
  constexpr std::string_view kDotGit = ".git";
  if (path.ends_with('/')) {
    path.remove_suffix(1);
  }
  if (IsViewSuffix(path)) {  // No name begins with "-".
    return PageAddress::kExplicit;
  }
  const std::size_t end = path.find(".git/");  // No name has it.
  if (end != std::string_view::npos && IsViewSuffix(path.substr(end + kDotGit.size()))) {
    path = path.substr(0, end + kDotGit.size());
  }
  if (path.ends_with(kDotGit)) {
    path.remove_suffix(kDotGit.size());
    return IsPathOfName(path) ? PageAddress::kExplicit : PageAddress::kNone;
  }
  return IsPathOfName(path) && !path.ends_with("/info/refs") ? PageAddress::kBareName
                                                             : PageAddress::kNone;
}

}  // namespace quorate::http
