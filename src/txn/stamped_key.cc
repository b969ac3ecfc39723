#include "txn/stamped_key.h"

#include <fmt/format.h>

#include "base/bytes.h"

namespace quorate::txn {
namespace {

constexpr std::string_view kUnstampedKeys = "stamped/";
constexpr std::size_t kStampedIdDigits = 32;
constexpr std::size_t kStampIndexDigits = 6;

}  // namespace

std::string StampOf(Lsn lsn, std::size_t index) {
  return fmt::format("{:016x}{:06x}", lsn.value, index);
}

std::string UnstampedKey(std::string_view transaction_id, std::size_t index,
                         std::string_view prefix) {
  return fmt::format("{}{}{:06x}{}", kUnstampedKeys, HexEncode(transaction_id), index, prefix);
}

std::string StoredKeyOf(const std::string& key, Lsn lsn) {
  constexpr std::size_t kIndexAt = kUnstampedKeys.size() + kStampedIdDigits;
  if (!key.starts_with(kUnstampedKeys) || key.size() <= kIndexAt + kStampIndexDigits) {
    return key;
  }
  return fmt::format("{}{:016x}{}", key.substr(kIndexAt + kStampIndexDigits), lsn.value,
                     key.substr(kIndexAt, kStampIndexDigits));
}

}  // namespace quorate::txn
