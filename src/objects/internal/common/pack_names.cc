#include "objects/internal/common/pack_names.h"

#include "base/bytes.h"
#include "base/text.h"

namespace quorate::objects::internal {
namespace {

constexpr std::string_view kPrefix = "pack-";
constexpr std::size_t kLsnDigits = 16;

}  // namespace

std::string InstalledName(const Sha256Digest& digest) {
  return std::string(kPrefix) + digest.ToHex();
}

std::string UnsyncedPackName(Lsn newest, std::string_view checksum) {
  std::string raw;
  AppendBigEndian64(raw, newest.value);
  return std::string(kPrefix) + HexEncode(raw) + "-" + HexEncode(checksum);
}

std::optional<Lsn> NewestEntryOf(std::string_view file_name) {
  const std::size_t end = kPrefix.size() + kLsnDigits;
  if (!file_name.starts_with(kPrefix) || file_name.size() <= end || file_name[end] != '-') {
    return std::nullopt;
  }
  const auto lsn = ParseNumber<std::uint64_t>(file_name.substr(kPrefix.size(), kLsnDigits), 16);
  return lsn ? std::optional(Lsn{*lsn}) : std::nullopt;
}

}  // namespace quorate::objects::internal
