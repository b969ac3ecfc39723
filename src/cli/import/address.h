// Where a source is, as the user names it: a path, or a URL that may contain a credential.
#pragma once

#include <string>
#include <string_view>

namespace quorate::cli {

struct SourceAddress {
  std::string
      text;  // A path, or a URL without the credential. May be shown, and given to a process.
  bool is_path = false;
  std::string user{};  // Not of an SSH URL. Secret, because some services take a token there.
  std::string password{};

  // Distinguishes paths from URLs as Git does. file:// gives a path.
  static SourceAddress Parse(std::string_view given);

  bool is_http() const { return text.starts_with("http://") || text.starts_with("https://"); }
};

}  // namespace quorate::cli
