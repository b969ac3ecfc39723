// Quotes text for a POSIX shell. Pure.
#pragma once

#include <string>
#include <string_view>

namespace quorate {

// A shell takes the result for one word with the value `text`. Usual names, paths and URLs get no quotes.
std::string ShellWord(std::string_view text);

}  // namespace quorate
