#include "http/lfs/batch_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "git/object/lfs_pointer.h"

namespace quorate::http {
namespace {

// Not Json: an object that keeps its order takes quadratic time to parse.
using BatchJson = nlohmann::json;

// Null if there is none.
const BatchJson& MemberOfBatch(const BatchJson& object, std::string_view name) {
  static const BatchJson null;
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

BatchObject ParseBatchObject(const BatchJson& json) {
  const BatchJson& oid = MemberOfBatch(json, "oid");
  const BatchJson& size = MemberOfBatch(json, "size");
  BatchObject object{.oid = oid.is_string() ? oid.get<std::string>() : ""};
  if (size.is_number_unsigned() &&
      size.get<std::uint64_t>() <= std::uint64_t{std::numeric_limits<std::int64_t>::max()}) {
    object.size = size.get<std::uint64_t>();
    object.id = git::ParseLfsId(object.oid);
  }
  return object;
}

}  // namespace

Result<BatchRequest> ParseBatchRequest(std::string_view body) {
  const BatchJson json = BatchJson::parse(body, nullptr, /*allow_exceptions=*/false);
  const BatchJson& operation = MemberOfBatch(json, "operation");
  const BatchJson& objects = MemberOfBatch(json, "objects");
  if ((operation != "download" && operation != "upload") || !objects.is_array()) {
    return Error(Code::kInvalidArgument,
                 "a batch is a JSON object with `objects`, and the `operation` download or upload");
  }
  const BatchJson& transfers = MemberOfBatch(json, "transfers");
  if (!transfers.empty() && std::count(transfers.begin(), transfers.end(), "basic") == 0) {
    return Error(Code::kInvalidArgument, "this server has only the transfer `basic`");
  }
  const BatchJson& hash = MemberOfBatch(json, "hash_algo");
  if (!hash.is_null() && hash != "" && hash != "sha256") {
    return Error(Code::kConflict, "this server has only the hash_algo sha256");
  }
  if (objects.size() > kBatchObjectsMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("a batch has at most {} objects", kBatchObjectsMax));
  }
  BatchRequest request{.operation = operation.get<std::string>()};
  for (const BatchJson& object : objects) {
    request.objects.push_back(ParseBatchObject(object));
  }
  return request;
}

}  // namespace quorate::http
