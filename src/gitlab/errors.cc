#include "gitlab/errors.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "base/utf8.h"
#include "gitlab/internal/gitaly.h"
#include "query/common/repo.h"

namespace quorate::gitlab {
namespace {

struct ChosenStatus final : ErrorDetail {
  StatusCode code = StatusCode::kInternal;
  std::string type;
  std::string detail;
};

StatusCode CodeOf(Code code) {
  switch (code) {
    case Code::kNotFound:
      return StatusCode::kNotFound;
    case Code::kAlreadyExists:
      return StatusCode::kAlreadyExists;
    case Code::kConflict:
      return StatusCode::kAborted;
    case Code::kNotLeader:
    case Code::kUnavailable:
      return StatusCode::kUnavailable;
    case Code::kDeadlineExceeded:
      return StatusCode::kDeadlineExceeded;
    case Code::kCancelled:
      return StatusCode::kCancelled;
    case Code::kResourceExhausted:
      return StatusCode::kResourceExhausted;
    case Code::kUnauthenticated:
      return StatusCode::kUnauthenticated;
    case Code::kPermissionDenied:
      return StatusCode::kPermissionDenied;
    case Code::kInvalidArgument:
    case Code::kOutcomeUnknown:
    case Code::kCorruption:
    case Code::kInternal:
      break;
  }
  return StatusCode::kInternal;
}

}  // namespace

Error Refusal(StatusCode code, std::string message) {
  return RefusalWithDetail(code, std::move(message), "", "");
}

Error RefusalWithDetail(StatusCode code, std::string message, const std::string& type,
                        std::string detail) {
  auto chosen = std::make_shared<ChosenStatus>();
  chosen->code = code;
  chosen->type = type;
  chosen->detail = std::move(detail);
  return Error(Code::kInvalidArgument, std::move(message)).WithDetail(std::move(chosen));
}

Error Blamed(Error error, StatusCode code) {
  return query::IsRefusal(error) ? Refusal(code, error.message()) : std::move(error);
}

Status IgnoringRefusal(Status status) {
  return !status && query::IsRefusal(status.error()) ? Ok() : std::move(status);
}

grpc::CallStatus StatusOf(const Error& error) {
  constexpr std::size_t kTextBytesMax = 1000;
  const auto* const chosen = dynamic_cast<const ChosenStatus*>(error.detail());
  grpc::CallStatus status{.code = chosen != nullptr ? chosen->code : CodeOf(error.code()),
                          .message = VisibleText(error.message(), kTextBytesMax)};
  proto::RichStatus rich;
  if (chosen != nullptr && !chosen->type.empty()) {
    rich.add_details()->set_type_url("type.googleapis.com/" + chosen->type);
    rich.mutable_details(0)->set_value(chosen->detail);
  } else if (status.code == StatusCode::kResourceExhausted) {
    gitaly::LimitError limit;
    limit.set_error_message(status.message);
    rich.add_details()->set_type_url("type.googleapis.com/" + limit.GetTypeName());
    rich.mutable_details(0)->set_value(limit.SerializeAsString());
  } else {
    return status;
  }
  rich.set_code(static_cast<int>(status.code));
  rich.set_message(status.message);
  if (rich.ByteSizeLong() > grpc::kStatusDetailsBytesMax) {
    rich.clear_message();  // Another trailer has it too, and GitLab needs the detail.
  }
  status.details = rich.SerializeAsString();
  return status;
}

}  // namespace quorate::gitlab
