#include "http/api/mirror_api.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/ownership.h"
#include "base/field_error.h"
#include "base/secret_text.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "mirror/commands.h"

namespace quorate::http {
namespace {

Json MirrorJson(const service::Services& services, const mirror::Description& description) {
  const access::Mirror& one = description.mirror;
  const mirror::RunStatus& status = description.status;
  const std::int64_t now = services.deps.clock.WallUnix() / std::chrono::seconds(1);
  const std::int64_t success = std::max(status.success_unix, one.success_unix);
  Json json = {{"repository", description.repository},
               {"name", one.name},
               {"direction", one.pushes ? "push" : "pull"},
               {"url", one.url},
               {"refs", one.refs},
               {"every_seconds", one.every_seconds},
               {"lfs", !one.skips_lfs},
               {"public_key", NullIfEmpty(one.public_key)},
               {"added_by", NullIfEmpty(access::FindPresentOwner(one.added_by).value_or(""))},
               {"deleted_owner", NullIfEmpty(access::FindDeletedOwner(one.added_by).value_or(""))},
               {"state", mirror::StateOf(one, status, now)},
               {"running", description.is_running},
               {"lacks_lfs_files", !status.outcome.warning.empty()},
               {"reason", NullIfEmpty(one.stopped.empty() ? status.problem : one.stopped)},
               {"last_success_unix", success == 0 ? Json() : Json(success)},
               {"success_age_seconds", mirror::SecondsWithoutSuccess(one, status, now)},
               {"next_unix", one.is_active() ? Json(std::max(now, status.next_unix)) : Json()}};
  const std::string warning =
      mirror::JoinReasons(status.outcome.ref_warning, status.outcome.warning);
  if (!warning.empty()) {
    json["warning"] = warning;
  }
  return json;
}

Result<mirror::NewMirror> ParseNewMirror(const std::string& body) {
  const auto json =
      QUORATE_TRY(JsonRequest::Parse(body, {"name", "direction", "url", "refs", "every_seconds",
                                            "credential", "host_key", "private_key", "lfs"}));
  const std::string direction = QUORATE_TRY(json.RequiredText("direction"));
  if (direction != "pull" && direction != "push") {
    return FieldError("direction", "the direction is 'pull' or 'push'");
  }
  mirror::NewMirror wanted{.pushes = direction == "push"};
  wanted.name = QUORATE_TRY(json.RequiredText("name"));
  wanted.url = QUORATE_TRY(json.RequiredText("url"));
  wanted.refs = QUORATE_TRY(json.Texts("refs")).value_or(std::vector<std::string>());
  wanted.every_seconds = QUORATE_TRY(json.Number("every_seconds"));
  wanted.credential = QUORATE_TRY(json.Text("credential")).value_or("");
  wanted.host_key = QUORATE_TRY(json.Text("host_key")).value_or("");
  wanted.private_key = QUORATE_TRY(json.Text("private_key")).value_or("");
  wanted.skips_lfs = !QUORATE_TRY(json.Flag("lfs")).value_or(true);
  return wanted;
}

Result<mirror::MirrorChange> ParseMirrorChange(const std::string& body) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(
      body, {"url", "refs", "every_seconds", "credential", "host_key", "private_key", "lfs"}));
  mirror::MirrorChange change;
  change.url = QUORATE_TRY(json.Text("url"));
  change.refs = QUORATE_TRY(json.Texts("refs"));
  change.every_seconds = QUORATE_TRY(json.Number("every_seconds"));
  change.host_key = QUORATE_TRY(json.Text("host_key"));
  change.private_key = QUORATE_TRY(json.Text("private_key"));
  if (const std::optional<bool> lfs = QUORATE_TRY(json.Flag("lfs"))) {
    change.skips_lfs = !*lfs;
  }
  if (change.private_key == "") {
    return FieldError("private_key", "\"private_key\" is empty");
  }
  if (change.refs && change.refs->empty()) {
    return FieldError("refs", "\"refs\" needs at least one pattern");
  }
  if (json.IsNull("credential")) {
    change.credential = "";
    return change;
  }
  change.credential = QUORATE_TRY(json.Text("credential"));
  if (change.credential && TrimSecret(*change.credential).empty()) {
    return FieldError("credential", "\"credential\" is empty; null removes the stored one");
  }
  return change;
}

}  // namespace

Result<Json> ListMirrors(Request& request) {
  const std::string scope =
      QUORATE_TRY(access::ParseScope(FindQueryValue(request.query, "scope").value_or("*")));
  if (!access::IsPrefix(scope)) {
    QUORATE_TRY(service::Authorize(request.node().access(), request.context,
                                   service::Action::kConfigure, scope));
    if (!request.node().catalog().Knows(scope)) {
      return Error(Code::kNotFound, "there is no repository " + scope);
    }
  }
  Json list = Json::array();
  for (const mirror::Description& one :
       mirror::ListMirrors(request.services, request.context, scope)) {
    list.push_back(MirrorJson(request.services, one));
  }
  return Json{{"mirrors", std::move(list)}};
}

Result<Json> PostMirror(Request& request) {
  const mirror::NewMirror wanted = QUORATE_TRY(ParseNewMirror(request.body));
  return MirrorJson(request.services,
                    QUORATE_TRY(mirror::AddMirror(
                        {request.services, request.context, *request.repository}, wanted)));
}

Result<Json> PatchMirror(Request& request) {
  const mirror::MirrorChange change = QUORATE_TRY(ParseMirrorChange(request.body));
  const mirror::Subject subject{request.services, request.context, *request.repository};
  return MirrorJson(request.services,
                    QUORATE_TRY(mirror::SetMirror(subject, request.arguments[0], change)));
}

Result<Json> DeleteMirror(Request& request) {
  QUORATE_TRY(mirror::RemoveMirror({request.services, request.context, *request.repository},
                                   request.arguments[0]));
  return Json{{"repository", request.name}, {"removed", request.arguments[0]}};
}

Result<Job> SyncMirror(Request& request) {
  const auto json =
      QUORATE_TRY(JsonRequest::Parse(request.body.empty() ? "{}" : request.body, {"force"}));
  const bool force = QUORATE_TRY(json.Flag("force")).value_or(false);
  auto work = [&services = request.services, context = request.context,
               repository = request.repository, name = request.arguments[0],
               force](const JobHandle& job) -> Result<Json> {
    const mirror::Description synced = QUORATE_TRY(
        mirror::SyncMirror({services, context, *repository}, name, force, job.cancelled));
    Json result = MirrorJson(services, synced);
    if (synced.status.failures == 0) {
      result["refs_changed"] = synced.status.outcome.refs;
      result["lfs_files_copied"] = synced.status.outcome.lfs_files;
    }
    return result;
  };
  return Job{.repository = request.repository,
             .work = std::move(work),
             .work_class = service::WorkClass::kMirrorJob};
}

Json MirrorsAddedBy(Request& request, std::string_view user) {
  Json list = Json::array();
  for (const auto& [repository, mirrors] : request.node().access().Mirrors()) {
    for (const access::Mirror& one : *mirrors) {
      if (one.added_by == user) {
        list.push_back({{"repository", repository},
                        {"name", one.name},
                        {"direction", one.pushes ? "push" : "pull"},
                        {"url", one.url}});
      }
    }
  }
  return list;
}

Json SummarizeMirrors(const Request& request) {
  const std::vector<mirror::Description> all =
      mirror::ListMirrors(request.services, request.context, access::kEverything);
  if (all.empty()) {
    return {};
  }
  Json not_ok = Json::array();
  std::int64_t age_max = 0;
  std::size_t lacking = 0;
  for (const mirror::Description& one : all) {
    Json json = MirrorJson(request.services, one);
    age_max = std::max(age_max, json["success_age_seconds"].get<std::int64_t>());
    lacking += one.status.outcome.warning.empty() ? 0U : 1U;
    if (json["state"] != "ok") {
      not_ok.push_back(std::move(json));
    }
  }
  return {{"count", all.size()},
          {"success_age_seconds_max", age_max},
          {"lacking_lfs_files", lacking},
          {"not_ok", std::move(not_ok)}};
}

}  // namespace quorate::http
