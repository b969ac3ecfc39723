#include "cli/repo/quota_commands.h"

#include <fmt/format.h>

#include "base/byte_size.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

constexpr std::string_view kQuotasPath = "/api/v1/quotas";

std::string PathOfQuota(const QuotaArguments& arguments) {
  return fmt::format("{}?scope={}", kQuotasPath, PercentEncode(arguments.scope));
}

void PrintQuotas(const Json& quotas) {
  static constexpr std::string_view kRow = "{:<24} {:<11} {:<11} {:<13} {:<11} {}\n";
  Print(kRow, "SCOPE", "USED", "TOTAL", "REPOSITORIES", "EACH", "LARGEST");
  for (const Json& quota : quotas) {
    const auto size = [&quota](const char* member) {
      const Json bytes = quota.value(member, Json());
      return bytes.is_number() ? ReadableSize(bytes.get<std::uint64_t>()) : "-";
    };
    const std::string count = Text(quota, "repositories");
    const std::string largest = Text(quota, "largest_repository");
    Print(kRow, Text(quota, "scope"), size("used_bytes"), size("total_bytes"),
          Text(quota, "used_repositories") + (count == "-" ? "" : " of " + count),
          size("each_bytes"),
          largest == "-" ? largest : fmt::format("{} ({})", size("largest_bytes"), largest));
    if (quota.value("unmeasured_repositories", 0) > 0) {
      Print("  without the bytes of {} repositories whose nodes do not answer\n",
            Text(quota, "unmeasured_repositories"));
    }
  }
}

}  // namespace

Status QuotaSet(ApiClient& client, const QuotaArguments& arguments) {
  const auto limit = [](const auto& value) { return value ? Json(*value) : Json(); };
  const Json request = {{"total_bytes", limit(arguments.total_bytes)},
                        {"each_bytes", limit(arguments.each_bytes)},
                        {"repositories", limit(arguments.repositories)}};
  const Json answer = QUORATE_TRY(Ask(client, "PUT", PathOfQuota(arguments), request.dump()));
  if (arguments.json) {
    PrintJson(answer);
  } else {
    PrintQuotas(Json::array({answer}));
    PrintWarning(answer);
  }
  return Ok();
}

Status QuotaList(ApiClient& client, const QuotaArguments& arguments) {
  const Json answer = QUORATE_TRY(Ask(client, "GET", kQuotasPath));
  if (arguments.json) {
    PrintJson(answer);
  } else {
    PrintQuotas(answer.value("quotas", Json::array()));
  }
  return Ok();
}

Status QuotaRemove(ApiClient& client, const QuotaArguments& arguments) {
  const Json answer = QUORATE_TRY(Ask(client, "DELETE", PathOfQuota(arguments)));
  if (arguments.json) {
    PrintJson(answer);
  } else {
    Print("removed the quota for {}\n", Text(answer, "removed"));
  }
  return Ok();
}

}  // namespace quorate::cli
