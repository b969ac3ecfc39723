// Reads the body of an API request: a JSON object with members that the caller knows.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/common/json_answers.h"

namespace quorate::http {

class JsonRequest {
 public:
  static constexpr int kMembersMax = 1000;  // Of all objects together.

  // kInvalidArgument: it is no JSON object, or has a member that is not among `known`.
  static Result<JsonRequest> Parse(const std::string& body,
                                   std::initializer_list<std::string_view> known,
                                   int members_max = kMembersMax);

  // The same for requests that ignore unknown members.
  static Result<JsonRequest> ParseAny(const std::string& body, int members_max = kMembersMax);

  // The value of a member, or nothing if it is missing. kInvalidArgument: it has another type.
  Result<std::optional<std::string>> Text(std::string_view member) const;
  Result<std::optional<bool>> Flag(std::string_view member) const;
  Result<std::optional<std::int64_t>> Number(std::string_view member) const;
  Result<std::optional<std::uint64_t>> Count(std::string_view member) const;  // Not negative.
  Result<std::optional<std::vector<std::string>>> Texts(std::string_view member) const;
  Result<std::optional<JsonRequest>> Object(std::string_view member,
                                            std::initializer_list<std::string_view> known) const;
  bool Has(std::string_view member) const { return json_.contains(member); }
  bool IsNull(std::string_view member) const;
  // For an optional text whose default would choose other data. kInvalidArgument: it is there, and empty.
  Status CheckNotEmpty(std::string_view member) const;
  // kInvalidArgument also if it is missing.
  Result<std::string> RequiredText(std::string_view member) const;
  Result<std::uint64_t> RequiredCount(std::string_view member) const;
  Result<std::vector<std::string>> RequiredTexts(std::string_view member) const;
  Result<std::vector<std::uint64_t>> RequiredCounts(std::string_view member) const;
  // An array of objects, whose members must be among `known`.
  Result<std::vector<JsonRequest>> RequiredObjects(
      std::string_view member, std::initializer_list<std::string_view> known) const;

 private:
  explicit JsonRequest(Json json) : json_(std::move(json)) {}

  Status CheckMembers(std::initializer_list<std::string_view> known) const;
  template <class T>
  Result<std::optional<T>> Find(std::string_view member, bool (*fits)(const Json&),
                                std::string_view type) const;

  Json json_;
};

}  // namespace quorate::http
