#include "access/tokens.h"

#include <cstdint>

#include "git/pack/zlib.h"

namespace quorate::access {
namespace {

constexpr std::string_view kPrefix = "qrt_";
constexpr std::string_view kDigits =
    "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
constexpr std::size_t kRandomDigits = 32;
constexpr std::size_t kCheckDigits = 6;

std::string CheckOf(std::string_view text) {
  std::uint64_t crc = git::Crc32(text);
  std::string digits(kCheckDigits, '0');
  for (std::size_t i = kCheckDigits; i > 0; --i, crc /= kDigits.size()) {
    digits[i - 1] = kDigits[crc % kDigits.size()];
  }
  return digits;
}

}  // namespace

std::string MakeSecret(env::Random& random) {
  std::string secret;
  for (std::size_t i = 0; i < kRandomDigits; ++i) {
    secret.push_back(kDigits[random.Next() % kDigits.size()]);
  }
  return secret;
}

std::string MakeToken(env::Random& random) {
  const std::string token = std::string(kPrefix) + MakeSecret(random);
  return token + CheckOf(token);
}

bool IsToken(std::string_view text) {
  const std::size_t checked = kPrefix.size() + kRandomDigits;
  return text.size() == checked + kCheckDigits && text.starts_with(kPrefix) &&
         CheckOf(text.substr(0, checked)) == text.substr(checked);
}

bool MayBeChosenToken(std::string_view text) {
  constexpr std::size_t kChosenBytesMax = 256;
  if (text.starts_with(kPrefix) || text.starts_with("qlfs_")) {
    return IsToken(text);
  }
  return text.size() >= kRandomDigits && text.size() <= kChosenBytesMax &&
         text.find_first_not_of(std::string(kDigits) + "_-+/=") == std::string_view::npos;
}

}  // namespace quorate::access
