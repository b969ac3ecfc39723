// The commands `quorate quota ...`. They call the API of a running server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct QuotaArguments {
  std::string scope;
  std::optional<std::uint64_t> total_bytes;
  std::optional<std::uint64_t> each_bytes;
  std::optional<std::uint32_t> repositories;
  bool json = false;
};

Status QuotaSet(ApiClient& client, const QuotaArguments& arguments);
Status QuotaList(ApiClient& client, const QuotaArguments& arguments);
Status QuotaRemove(ApiClient& client, const QuotaArguments& arguments);

}  // namespace quorate::cli
