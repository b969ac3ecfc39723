// Reads the contents of files with secrets and keys, as editors and shells of any system save them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

// Which characters around a secret are not a part of it.
enum class Blanks : std::uint8_t {
  kAscii,  // For a secret that a person has chosen: the other side may have the same no-break space.
  kUnicode,  // Also the no-break and zero-width spaces that come with a copy from a web page.
};

std::string_view TrimSecret(std::string_view text, Blanks blanks = Blanks::kUnicode);

// Returns the trimmed lines that are not empty. Converts UTF-16 to UTF-8, and removes a byte order mark.
std::vector<std::string> SecretLines(std::string_view file, Blanks blanks = Blanks::kUnicode);

// For PEM and the other formats of keys: returns UTF-8 with line feeds and ordinary spaces. A binary file stays as it is.
std::string KeyFileText(std::string_view file);

// The bytes between "-----BEGIN LABEL-----" and "-----END LABEL-----", without OpenPGP's headers and checksum.
std::optional<std::string> RemoveArmour(std::string_view text, std::string_view label);

}  // namespace quorate
