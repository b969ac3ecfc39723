#include "service/channel.h"

#include <utility>

namespace quorate::service {
namespace {

class InRequest final : public ErrorDetail {};

}  // namespace

Error RequestFault(Error error) {
  return std::move(error).WithDetail(std::make_shared<InRequest>());
}

bool IsRequestFault(const Error& error) {
  return dynamic_cast<const InRequest*>(error.detail()) != nullptr;
}

Error ClientGone() {
  return {Code::kCancelled, "the client went away"};
}

}  // namespace quorate::service
