#include "git/repository_name.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/utf8.h"

namespace quorate::git {
namespace {

constexpr std::string_view kSuffix = ".git";

Error Refusal(std::string_view name, std::string_view why) {
  return {Code::kInvalidArgument,
          fmt::format("repository name '{}' {}", VisibleText(name, 80), why)};
}

bool EndsWithSuffix(std::string_view component) {
  return component.size() >= kSuffix.size() &&
         std::ranges::equal(component.substr(component.size() - kSuffix.size()), kSuffix,
                            [](char a, char b) { return a == b || (a >= 'A' && a + 32 == b); });
}

Status CheckCharacters(std::string_view name) {
  constexpr std::string_view kForbidden = "\\%?*";
  for (std::string_view rest = name; !rest.empty();) {
    const std::optional<char32_t> point = TakeCodePoint(rest);
    if (!point) {
      return Refusal(name, "is not UTF-8");
    }
    if (!IsVisible(*point)) {
      return Refusal(name, "has an invisible character");
    }
    if (*point < 0x80 && kForbidden.contains(static_cast<char>(*point))) {
      return Refusal(name, fmt::format("has a '{}'", static_cast<char>(*point)));
    }
  }
  return Ok();
}

Status CheckComponent(std::string_view name, std::string_view component) {
  if (component.empty()) {
    return Refusal(name, "has an empty component (a leading, trailing or double slash)");
  }
  if (component == "." || component == "..") {
    return Refusal(name, fmt::format("has the component '{}'", component));
  }
  if (component.front() == ' ' || component.back() == ' ') {
    return Refusal(name, "has a component that begins or ends with a space");
  }
  if (EndsWithSuffix(component)) {
    return Refusal(name, "has a component that ends with '.git'");
  }
  return Ok();
}

}  // namespace

Status CheckRepositoryName(std::string_view name) {
  if (name.empty()) {
    return Error(Code::kInvalidArgument, "the repository name is empty");
  }
  if (name.size() > kRepositoryNameBytesMax) {
    return Refusal(name, fmt::format("is longer than {} bytes", kRepositoryNameBytesMax));
  }
  QUORATE_TRY(CheckCharacters(name));
  for (std::size_t begin = 0; begin <= name.size();) {
    const std::size_t end = std::min(name.find('/', begin), name.size());
    QUORATE_TRY(CheckComponent(name, name.substr(begin, end - begin)));
    begin = end + 1;
  }
  if (name.front() == '-') {
    return Refusal(name, "begins with '-'");
  }
  if (name.substr(0, name.find('/')) == "api") {
    return Refusal(name, "begins with 'api', which is reserved");
  }
  return Ok();
}

}  // namespace quorate::git
