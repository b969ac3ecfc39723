#include "http/api/quota_api.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/field_error.h"
#include "cluster/housekeeping/quotas.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "service/commands/change_access.h"
#include "service/commands/guard_warnings.h"

namespace quorate::http {
namespace {

Json QuotaJson(const std::string& scope, const access::Quota& quota,
               const cluster::Quotas::ScopeUsage& usage) {
  return {{"scope", scope},
          {"total_bytes", OrNull(quota.total_bytes)},
          {"each_bytes", OrNull(quota.each_bytes)},
          {"repositories", OrNull(quota.repositories)},
          {"used_bytes", usage.bytes},
          {"used_repositories", usage.repositories},
          {"unmeasured_repositories", usage.unknown},
          {"largest_repository", NullIfEmpty(usage.largest)},
          {"largest_bytes", usage.largest_bytes}};
}

Result<std::string> ScopeOfQuota(const Request& request) {
  const std::optional<std::string> scope = FindQueryValue(request.query, "scope");
  if (!scope) {
    return Error(Code::kInvalidArgument, "the query needs a scope: a repository, 'group/' or '*'");
  }
  return AboutField("scope", access::ParseScope(*scope));
}

Result<access::Quota> ParseQuota(const std::string& body, const std::string& scope) {
  const auto json =
      QUORATE_TRY(JsonRequest::Parse(body, {"total_bytes", "each_bytes", "repositories"}));
  const auto limit = [&json](std::string_view member) {
    return json.IsNull(member) ? std::optional<std::uint64_t>() : json.Count(member);
  };
  access::Quota quota;
  quota.total_bytes = QUORATE_TRY(limit("total_bytes"));
  quota.each_bytes = QUORATE_TRY(limit("each_bytes"));
  quota.repositories = QUORATE_TRY(limit("repositories"));
  if (!quota.total_bytes && !quota.each_bytes && !quota.repositories) {
    return Error(Code::kInvalidArgument, "a quota needs at least one limit");
  }
  if (quota.repositories && !access::IsPrefix(scope)) {
    return FieldError("scope", "only a prefix can limit the number of repositories; did you mean " +
                                   scope + "/?");
  }
  return quota;
}

// Returns the nodes that do not know of the change yet.
Result<Json> ChangeQuota(const Request& request, std::string what,
                         const std::function<Status(access::AccessChanges&)>& make) {
  const service::AccessChange change{.action = service::Action::kManageCluster,
                                     .what = std::move(what)};
  return IdsJson(
      QUORATE_TRY(service::ChangeAccess(request.services, request.context, change, make)));
}

}  // namespace

Result<Json> ListQuotas(Request& request) {
  const auto quotas = request.node().access().Quotas();
  cluster::Quotas::UsageByScope usage = request.node().quotas().Survey();
  Json list = Json::array();
  for (const auto& [scope, quota] : quotas) {
    list.push_back(QuotaJson(scope, quota, usage[scope]));
  }
  return Json{{"quotas", std::move(list)}};
}

Result<Json> PutQuota(Request& request) {
  const std::string scope = QUORATE_TRY(ScopeOfQuota(request));
  const access::Quota quota = QUORATE_TRY(ParseQuota(request.body, scope));
  const auto make = [&](access::AccessChanges& changes) { return changes.SetQuota(scope, quota); };
  Json not_told = QUORATE_TRY(ChangeQuota(request, "set quota for " + scope, make));
  Json answer = QuotaJson(scope, quota, request.node().quotas().Survey()[scope]);
  answer["nodes_not_told"] = std::move(not_told);
  if (const auto warning = service::WarningForScope(request.services, request.context, scope)) {
    answer["warning"] = *warning;
  }
  return answer;
}

Result<Json> DeleteQuota(Request& request) {
  const std::string scope = QUORATE_TRY(ScopeOfQuota(request));
  const auto make = [&scope](access::AccessChanges& changes) { return changes.RemoveQuota(scope); };
  Json not_told = QUORATE_TRY(ChangeQuota(request, "remove quota for " + scope, make));
  return Json{{"removed", scope}, {"nodes_not_told", std::move(not_told)}};
}

}  // namespace quorate::http
