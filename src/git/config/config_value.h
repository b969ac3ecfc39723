// Values of configuration variables, with the types of git-config(1). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace quorate::git {

// Returns whether `value` is one of `words`, in any case.
bool IsAnyOf(const std::string& value, std::initializer_list<const char*> words);

// "true", "yes", "on", "false", "no", "off" in any case; the empty text is false; a number is false
// if it is 0. Returns nullopt if Git refuses the value as a boolean.
std::optional<bool> ParseConfigBool(const std::string& value);

// Decimal, octal (010) or hexadecimal (0x10), with a sign or without, and perhaps with one of the
// units k, m and g in either case, which multiply by 1024. Returns nullopt if it is not a number or
// does not fit.
std::optional<std::int64_t> ParseConfigInteger(const std::string& value);

}  // namespace quorate::git
