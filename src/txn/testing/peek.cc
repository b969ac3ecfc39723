#include "txn/testing/peek.h"

#include <utility>
#include <variant>

#include "txn/internal/formats/entry_codec.h"

namespace quorate::txn {

std::vector<objects::PackRecord> PacksBesideTheLog(std::string_view data) {
  std::vector<objects::PackRecord> packs;
  Result<internal::LogRecord> record = internal::DecodeRecord(data);
  if (!record) {
    return packs;
  }
  for (internal::Change& change : record->changes) {
    auto* add = std::get_if<internal::PackAdd>(&change);
    if (add != nullptr && add->pack.inline_bytes.empty()) {
      packs.push_back(std::move(add->pack));
    }
  }
  return packs;
}

std::optional<EntryOrigin> OriginOf(std::string_view data) {
  Result<internal::LogRecord> record = internal::DecodeRecord(data);
  if (!record) {
    return std::nullopt;
  }
  return EntryOrigin{.transaction_id = std::move(record->transaction_id),
                     .actor = std::move(record->actor)};
}

}  // namespace quorate::txn
