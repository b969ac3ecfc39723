#include "http/common/json_request.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <stdexcept>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/field_error.h"

namespace quorate::http {
namespace {

template <class T>
Result<T> Required(Result<std::optional<T>> found, std::string_view member) {
  std::optional<T> value = QUORATE_TRY(std::move(found));
  if (!value) {
    return FieldError(member, fmt::format("\"{}\" is missing", member));
  }
  return *std::move(value);
}

// The library's own message quotes the body, which may hold a secret. `byte` counts from 1.
Error SyntaxErrorAt(std::string_view body, std::size_t byte) {
  const std::string_view before = body.substr(0, std::max<std::size_t>(byte, 1) - 1);
  const std::size_t line_begin = before.rfind('\n') + 1;
  const bool is_wide = body.substr(0, 4).find('\0') != std::string_view::npos;
  return {Code::kInvalidArgument,
          fmt::format("the body must be a JSON object: {} at line {}, column {}",
                      is_wide                        ? "it is not UTF-8"
                      : before.size() == body.size() ? "it ends too early"
                                                     : "it has a syntax error",
                      std::ranges::count(before, '\n') + 1, before.size() - line_begin + 1)};
}

// Throws for a member that an object has twice, because the library would keep only the last value.
void NoteMemberName(Json::parse_event_t event, const Json& parsed,
                    std::vector<std::set<std::string>>& names) {
  using Event = Json::parse_event_t;
  if (event == Event::object_start) {
    names.emplace_back();
  } else if (event == Event::object_end) {
    names.pop_back();
  } else if (event == Event::key && !names.back().insert(parsed.get<std::string>()).second) {
    throw std::invalid_argument(
        fmt::format("\"{}\" is given twice", Printable(parsed.get<std::string>())));
  }
}

// The library would wrap a larger one around.
bool IsInt64(const Json& json) {
  return json.is_number_unsigned() ? std::in_range<std::int64_t>(json.get<std::uint64_t>())
                                   : json.is_number_integer();
}

bool IsText(const Json& json) {
  return json.is_string();
}

bool IsObject(const Json& json) {
  return json.is_object();
}

bool IsCount(const Json& json) {
  return json.is_number_unsigned();
}

template <bool (*kFits)(const Json&)>
bool IsArrayOf(const Json& json) {
  return json.is_array() && std::all_of(json.begin(), json.end(), kFits);
}

}  // namespace

Result<JsonRequest> JsonRequest::ParseAny(const std::string& body, int members_max) {
  // The library copies values by recursion, finds a member by comparing all names, and scans an array for each object in it.
  constexpr int kDepthMax = 16;
  constexpr int kValuesMax = 32 << 10;
  using Event = Json::parse_event_t;
  int members = 0;
  int values = 0;
  std::vector<std::set<std::string>> names;  // Of each open object.
  const auto keep = [&](int depth, Event event, const Json& parsed) {
    NoteMemberName(event, parsed, names);
    members += event == Event::key ? 1 : 0;
    values += event == Event::value || event == Event::object_start || event == Event::array_start
                  ? 1
                  : 0;
    // Only an exception ends the parsing.
    if (depth > kDepthMax || members > members_max) {
      throw std::length_error(fmt::format("the body may have {} members and {} levels at most",
                                          members_max, kDepthMax));
    }
    if (values > kValuesMax) {
      throw std::length_error(fmt::format("the body may have {} values at most", kValuesMax));
    }
    return true;
  };
  Json json;
  try {
    json = Json::parse(body, keep);
  } catch (const Json::parse_error& error) {
    return SyntaxErrorAt(body, error.byte);
  } catch (const Json::out_of_range&) {
    return Error(Code::kInvalidArgument, "the body has a number that is too large");
  } catch (const std::logic_error& error) {
    return Error(Code::kInvalidArgument, error.what());
  }
  if (!json.is_object()) {
    return Error(Code::kInvalidArgument, "the body must be a JSON object");
  }
  return JsonRequest(std::move(json));
}

Result<JsonRequest> JsonRequest::Parse(const std::string& body,
                                       std::initializer_list<std::string_view> known,
                                       int members_max) {
  JsonRequest request = QUORATE_TRY(ParseAny(body, members_max));
  QUORATE_TRY(request.CheckMembers(known));
  return request;
}

Status JsonRequest::CheckMembers(std::initializer_list<std::string_view> known) const {
  for (const auto& member : json_.items()) {
    if (!std::ranges::contains(known, member.key())) {
      return Error(Code::kInvalidArgument,
                   fmt::format("unknown member \"{}\"; there are {}{}", Printable(member.key()),
                               fmt::join(known, ", "), known.size() == 0 ? "none" : ""));
    }
  }
  return Ok();
}

template <class T>
Result<std::optional<T>> JsonRequest::Find(std::string_view member, bool (*fits)(const Json&),
                                           std::string_view type) const {
  const auto found = json_.find(member);
  if (found == json_.end()) {
    return std::optional<T>();
  }
  if (!fits(*found)) {
    return FieldError(member, fmt::format("\"{}\" must be {}", member, type));
  }
  return std::optional<T>(found->template get<T>());
}

Result<std::optional<std::string>> JsonRequest::Text(std::string_view member) const {
  return Find<std::string>(member, IsText, "a string");
}

Result<std::optional<bool>> JsonRequest::Flag(std::string_view member) const {
  return Find<bool>(
      member, [](const Json& json) { return json.is_boolean(); }, "true or false");
}

Result<std::optional<std::int64_t>> JsonRequest::Number(std::string_view member) const {
  return Find<std::int64_t>(member, IsInt64, "a whole number");
}

Result<std::optional<std::uint64_t>> JsonRequest::Count(std::string_view member) const {
  return Find<std::uint64_t>(member, IsCount, "a whole number, 0 or more");
}

Result<std::optional<std::vector<std::string>>> JsonRequest::Texts(std::string_view member) const {
  return Find<std::vector<std::string>>(member, IsArrayOf<IsText>, "an array of strings");
}

Result<std::optional<JsonRequest>> JsonRequest::Object(
    std::string_view member, std::initializer_list<std::string_view> known) const {
  std::optional<Json> json = QUORATE_TRY(Find<Json>(member, IsObject, "an object"));
  if (!json) {
    return std::optional<JsonRequest>();
  }
  JsonRequest object(*std::move(json));
  QUORATE_TRY(object.CheckMembers(known));
  return std::optional(std::move(object));
}

bool JsonRequest::IsNull(std::string_view member) const {
  const auto found = json_.find(member);
  return found != json_.end() && found->is_null();
}

Status JsonRequest::CheckNotEmpty(std::string_view member) const {
  if (const auto text = QUORATE_TRY(Text(member)); text && text->empty()) {
    return FieldError(member, fmt::format("\"{}\" is empty", member));
  }
  return Ok();
}

Result<std::string> JsonRequest::RequiredText(std::string_view member) const {
  return Required(Text(member), member);
}

Result<std::uint64_t> JsonRequest::RequiredCount(std::string_view member) const {
  return Required(Count(member), member);
}

Result<std::vector<std::string>> JsonRequest::RequiredTexts(std::string_view member) const {
  return Required(Texts(member), member);
}

Result<std::vector<std::uint64_t>> JsonRequest::RequiredCounts(std::string_view member) const {
  return Required(
      Find<std::vector<std::uint64_t>>(member, IsArrayOf<IsCount>, "an array of numbers"), member);
}

Result<std::vector<JsonRequest>> JsonRequest::RequiredObjects(
    std::string_view member, std::initializer_list<std::string_view> known) const {
  Json array =
      QUORATE_TRY(Required(Find<Json>(member, IsArrayOf<IsObject>, "an array of objects"), member));
  std::vector<JsonRequest> objects;
  for (Json& json : array) {
    objects.push_back(JsonRequest(std::move(json)));
    QUORATE_TRY(objects.back().CheckMembers(known));
  }
  return objects;
}

}  // namespace quorate::http
