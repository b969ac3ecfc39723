// Words errors as Gitaly's statuses.
#pragma once

#include <string>
#include <utility>

#include "base/result.h"
#include "grpc/wire.h"

namespace quorate::gitlab {

using grpc::StatusCode;

// An error that reaches the client with exactly this code.
Error Refusal(StatusCode code, std::string message);
inline Error Invalid(std::string message) {
  return Refusal(StatusCode::kInvalidArgument, std::move(message));
}

Error RefusalWithDetail(StatusCode code, std::string message, const std::string& type,
                        std::string detail);
// The same with one of Gitaly's messages as its detail.
template <class Detail>
Error Refusal(StatusCode code, std::string message, const Detail& detail) {
  return RefusalWithDetail(code, std::move(message), detail.GetTypeName(),
                           detail.SerializeAsString());
}

// Gives an error this code if it is a query's refusal of its arguments (query::IsRefusal()).
Error Blamed(Error error, StatusCode code);
template <class T>
Result<T> Blamed(Result<T> result, StatusCode code) {
  return result ? std::move(result) : Blamed(std::move(result).error(), code);
}
// Turns such a refusal into a success, for the RPCs in which Gitaly ignores it.
Status IgnoringRefusal(Status status);

// UNAVAILABLE promises that nothing was done. What has no code of its own is INTERNAL, as in Gitaly.
grpc::CallStatus StatusOf(const Error& error);

}  // namespace quorate::gitlab
