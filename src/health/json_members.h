// Reads members of the API's answers that may be missing or null.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

namespace quorate::health {

using Json = nlohmann::json;

// The member of an object, without a copy. Null counts as an empty list.
const Json& MemberOf(const Json& object, const char* name);
// 0 if it is missing.
std::uint64_t NumberOf(const Json& object, const char* name);
// A member as text; "-" if it is missing or null.
std::string Text(const Json& object, const char* field);
// "ann,bob"; "-" for an empty list.
std::string List(const Json& object, const char* field);

}  // namespace quorate::health
