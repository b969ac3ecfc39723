// Marks the errors of a bucket. Apart from bucket.cc, so that the readers of the format link without an HTTP client.
#include <memory>
#include <utility>

#include "archive/storage/bucket.h"

namespace quorate::archive {
namespace {

struct BucketFailure final : ErrorDetail {};

}  // namespace

bool IsBucketFailure(const Error& error) {
  return dynamic_cast<const BucketFailure*>(error.detail()) != nullptr;
}

Error AsBucketFailure(Error error) {
  return std::move(error).WithDetail(std::make_shared<const BucketFailure>());
}

}  // namespace quorate::archive
