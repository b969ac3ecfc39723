// Parses the body of a batch request of Git LFS. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/result.h"

namespace quorate::http {

inline constexpr std::size_t kBatchObjectsMax = 10'000;

struct BatchObject {
  std::string oid{};  // As it was sent.
  std::uint64_t size = 0;
  std::optional<Sha256Digest> id{};  // Nothing: the id or the size is malformed.
};

struct BatchRequest {
  std::string operation;  // "download" or "upload"
  std::vector<BatchObject> objects{};
};

// Ignores unknown members. A malformed object does not fail the others.
//   kInvalidArgument  it is not a batch request, or its client lacks `basic` transfers
//   kConflict         its ids are not SHA-256
Result<BatchRequest> ParseBatchRequest(std::string_view body);

}  // namespace quorate::http
