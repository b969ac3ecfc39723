// What the commands do with the answers of the API: JSON documents that they print.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

using Json = nlohmann::json;

// Returns a member of an object without copying it. A missing one is null, which counts as an empty list.
const Json& MemberOf(const Json& object, const char* name);
// Returns 0 if the member is missing.
std::uint64_t NumberOf(const Json& object, const char* name);
// Returns a member as text, or "-" if it is missing or null.
std::string Text(const Json& object, const char* field);
// Returns a list as "ann,bob", or "-" if it is empty.
std::string List(const Json& object, const char* field);

// ApiClient::Request() for an answer that is an object. kInternal: it is none.
Result<Json> Ask(ApiClient& client, std::string_view method, std::string_view target,
                 std::string_view body = {});

// Runs a job for a repository, prints its progress unless `quiet`, and returns its result.
Result<Json> RunJob(ApiClient& client, const std::string& name, std::string_view job, bool quiet,
                    std::string_view body = "{}");

// The same for a job with any request.
Result<Json> FollowJob(ApiClient& client, std::string_view method, std::string_view target,
                       bool quiet, std::string_view body);

void PrintJson(const Json& document);
// Prints the member `warning`, if there is one.
void PrintWarning(const Json& answer);

// "2026-12-31 23:59:59", in UTC.
std::string TimeText(std::int64_t unix_seconds);

// The same of a member that has microseconds since 1970.
std::string EventTime(const Json& event, const char* field = "time_unix_micros");

}  // namespace quorate::cli
