#include "health/json_members.h"

namespace quorate::health {

const Json& MemberOf(const Json& object, const char* name) {
  static const Json none;
  const auto found = object.find(name);
  return found == object.end() ? none : *found;
}

std::uint64_t NumberOf(const Json& object, const char* name) {
  const Json& number = MemberOf(object, name);
  return number.is_number_integer() ? number.get<std::uint64_t>() : 0;
}

std::string Text(const Json& object, const char* field) {
  const auto found = object.find(field);
  if (found == object.end() || found->is_null()) {
    return "-";
  }
  return found->is_string() ? found->get<std::string>() : found->dump();
}

std::string List(const Json& object, const char* field) {
  std::string text;
  for (const Json& item : object.value(field, Json::array())) {
    text += text.empty() ? "" : ",";
    text += item.is_string() ? item.get<std::string>() : item.dump();
  }
  return text.empty() ? "-" : text;
}

}  // namespace quorate::health
