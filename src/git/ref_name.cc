#include "git/ref_name.h"

#include "base/text.h"

namespace quorate::git {
namespace {

constexpr std::string_view kPrefix = "refs/";
constexpr std::size_t kFullNameBytesMax = 1024;

bool IsForbiddenByte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  constexpr std::string_view kForbidden = " ~^:?*[\\";
  return byte < 0x20 || byte == 0x7f || kForbidden.contains(c);
}

bool IsValidComponent(std::string_view component) {
  if (component.empty() || component.front() == '.' || component.ends_with(".lock")) {
    return false;
  }
  char last = '\0';
  for (const char c : component) {
    if (IsForbiddenByte(c) || (last == '.' && c == '.') || (last == '@' && c == '{')) {
      return false;
    }
    last = c;
  }
  return true;
}

}  // namespace

bool IsValidRefName(std::string_view name) {
  if (name.size() > kFullNameBytesMax || !name.starts_with(kPrefix) || name.ends_with('.')) {
    return false;
  }
  std::string_view rest = name.substr(kPrefix.size());
  while (true) {
    const std::size_t slash = rest.find('/');
    if (!IsValidComponent(rest.substr(0, slash))) {
      return false;
    }
    if (slash == std::string_view::npos) {
      return true;
    }
    rest.remove_prefix(slash + 1);
  }
}

bool IsOneLevelRefName(std::string_view name) {
  return IsValidRefName(name) && name.find('/', kPrefix.size()) == std::string_view::npos;
}

bool HasLongRefComponent(std::string_view name) {
  while (!name.empty()) {
    if (TakeLine(name, '/').size() > kRefComponentBytesMax) {
      return true;
    }
  }
  return false;
}

}  // namespace quorate::git
