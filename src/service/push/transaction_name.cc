#include "service/push/transaction_name.h"

#include "base/bytes.h"
#include "txn/transaction.h"

namespace quorate::service {

Result<std::string> ParseTransactionId(std::string_view hex) {
  std::optional<std::string> id = HexDecode(hex);
  if (!id || hex.size() != 2 * txn::kTransactionIdBytes) {
    return Error(Code::kInvalidArgument, "a transaction's id must have 32 hexadecimal digits");
  }
  return *std::move(id);
}

Result<std::optional<std::string>> NamedTransaction(std::string_view field,
                                                    const std::vector<std::string>& push_options) {
  constexpr std::string_view kOption = "transaction=";
  std::optional<std::string> named;
  if (!field.empty()) {
    named = QUORATE_TRY(ParseTransactionId(field));
  }
  for (const std::string& option : push_options) {
    if (!option.starts_with(kOption)) {
      continue;
    }
    std::string id =
        QUORATE_TRY(ParseTransactionId(std::string_view(option).substr(kOption.size())));
    if (named && *named != id) {
      return Error(Code::kInvalidArgument, "the push names two transactions");
    }
    named = std::move(id);
  }
  return named;
}

}  // namespace quorate::service
