#include "base/field_error.h"

#include <memory>

namespace quorate {
namespace {

struct FieldDetail final : ErrorDetail {
  explicit FieldDetail(std::string_view name) : field(name) {}

  std::string field;
};

}  // namespace

Error FieldError(std::string_view field, std::string message, Code code) {
  return Error(code, std::move(message)).WithDetail(std::make_shared<FieldDetail>(field));
}

std::string_view FieldOf(const Error& error) {
  const auto* const detail = dynamic_cast<const FieldDetail*>(error.detail());
  return detail == nullptr ? std::string_view() : detail->field;
}

}  // namespace quorate
