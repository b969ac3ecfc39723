#include "http/api/purge_api.h"

#include <absl/strings/ascii.h>

#include <functional>
#include <string>
#include <utility>

#include "http/common/json_request.h"
#include "service/commands/purge.h"
#include "txn/purge_list.h"

namespace quorate::http {
namespace {

Json ObjectListJson(const std::vector<git::ObjectId>& ids) {
  return Json{{"objects", ArrayJson(ids, std::mem_fn(&git::ObjectId::ToHex))}};
}

}  // namespace

Result<std::vector<git::ObjectId>> ParsePurgeRequest(const Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"objects"}));
  std::vector<git::ObjectId> ids;
  for (const std::string& name : QUORATE_TRY(json.RequiredTexts("objects"))) {
    // An LFS id has the form of a SHA-256 object id. A pointer shows it after "sha256:".
    std::string hex = name.starts_with("sha256:") ? name.substr(name.find(':') + 1) : name;
    absl::AsciiStrToLower(&hex);
    auto id = git::ObjectId::FromHex(request.repository->format(), hex);
    id = id ? id : git::ObjectId::FromHex(git::ObjectFormat::kSha256, hex);
    if (!id) {
      return Error(Code::kInvalidArgument,
                   "'" + name + "' is not a full object id, nor the id of an LFS file");
    }
    ids.push_back(*id);
  }
  if (ids.empty()) {
    return Error(Code::kInvalidArgument, "\"objects\" must list object ids");
  }
  return ids;
}

Result<Json> ShowPurgeList(Request& request) {
  return ObjectListJson(QUORATE_TRY(txn::ReadPurgeList(request.view->snapshot)));
}

Result<Json> PostPurgeLift(Request& request) {
  const std::vector<git::ObjectId> ids = QUORATE_TRY(ParsePurgeRequest(request));
  QUORATE_TRY(service::LiftPurge(request.services, request.context, *request.repository, ids));
  return ObjectListJson(ids);
}

Result<Json> PostPurgeCheck(Request& request) {
  const std::vector<git::ObjectId> ids = QUORATE_TRY(ParsePurgeRequest(request));
  return ObjectListJson(QUORATE_TRY(service::FindToPurge(
      request.services, request.context, *request.repository, request.view->snapshot, ids)));
}

}  // namespace quorate::http
