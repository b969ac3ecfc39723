// What the commands do with the answers of the API: JSON documents that they print.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/common/api_client.h"
#include "health/json_members.h"

namespace quorate::cli {

using Json = nlohmann::json;
using health::List;
using health::MemberOf;
using health::NumberOf;
using health::Text;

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
