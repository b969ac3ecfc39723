#include "http/page_address.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string>

#include "base/percent.h"
#include "git/repository_name.h"

namespace quorate::http {
namespace {

constexpr std::string_view kDotGit = ".git";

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

PageAddress ClassifyOwnAddress(std::string_view path) {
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

}  // namespace

PageAddress ClassifyPageAddress(std::string_view path) {
  const PageAddress own = ClassifyOwnAddress(path);
  return own == PageAddress::kNone && HasForgeView(path) ? PageAddress::kForgeLink : own;
}

bool HasForgeView(std::string_view path) {
  static constexpr auto kViews = std::to_array<std::string_view>(
      {"/-/", "/blame/", "/blob/", "/branches/", "/commit/", "/commits/", "/compare/", "/releases/",
       "/src/branch/", "/src/commit/", "/src/tag/", "/tags/", "/tree/"});
  const std::string closed = std::string(path) + '/';
  return std::ranges::any_of(kViews, [&closed](std::string_view view) {
    const std::size_t end = closed.find(view, 1);
    std::string_view name = std::string_view(closed).substr(0, end);
    name.remove_suffix(name.ends_with(kDotGit) ? kDotGit.size() : 0);
    return end != std::string::npos && IsPathOfName(name);
  });
}

}  // namespace quorate::http
