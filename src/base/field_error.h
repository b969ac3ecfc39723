// Errors about one field of a request: a member of its body, or a parameter of its query.
//
// The API reports the field beside the message. A message names a field in double quotes, as in "host_key" or
// "lfs": false, and never names a flag. Each client replaces that by its own word (docs/using/api.md#errors).
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate {

// `field` is the one that the client must correct or add.
Error FieldError(std::string_view field, std::string message, Code code = Code::kInvalidArgument);

// Empty if the error is about no single field.
std::string_view FieldOf(const Error& error);

// Attributes an error with this code to `field`, unless it has a detail already.
template <class T>
Result<T> AboutField(std::string_view field, Result<T> result, Code code = Code::kInvalidArgument) {
  if (result || result.error().code() != code || result.error().detail() != nullptr) {
    return result;
  }
  return FieldError(field, result.error().message(), code);
}

}  // namespace quorate
