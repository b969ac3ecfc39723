#include "http/api/import_api.h"

#include <fmt/format.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/percent.h"
#include "git/config/import_marks.h"
#include "http/api/repositories_api.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "service/commands/import_state.h"
#include "service/commands/transact.h"

namespace quorate::http {
namespace {

constexpr std::size_t kImportedRefsAtOnce = 50'000;

Result<std::optional<std::string>> DecodedMember(const JsonRequest& json, std::string_view member) {
  const std::optional<std::string> text = QUORATE_TRY(json.Text(member));
  std::optional<std::string> decoded = text ? PercentDecode(*text) : std::nullopt;
  if (text && !decoded) {
    return Error(Code::kInvalidArgument, fmt::format("{} is not percent-encoded", member));
  }
  return decoded;
}

std::string_view ImportStateName(service::ImportState state) {
  if (state == service::ImportState::kNone) {
    return "none";
  }
  return state == service::ImportState::kFinished ? git::kImportFinished : git::kImportUnfinished;
}

Result<Json> ImportJson(const Request& request, const service::RepositoryView& view,
                        std::string_view first) {
  const service::ImportStatus status = QUORATE_TRY(service::ReadImportStatus(view));
  const git::HiddenRefs hidden = QUORATE_TRY(request.HiddenRefsIn(view));
  const service::ImportedRefs page =
      QUORATE_TRY(service::ReadImportedRefs(view, hidden, first, kImportedRefsAtOnce));
  Json refs = Json::array();
  for (const auto& [name, ref] : page.refs) {
    refs.push_back({{"ref", PercentEncodeUnprintable(name)},
                    {"id", ref.id ? Json(ref.id->ToHex()) : Json()},
                    {"changed_here", ref.changed_here()}});
  }
  return Json{{"state", ImportStateName(status.state)},
              {"object_format", git::FormatName(view.info.format)},
              {"head", PercentEncodeUnprintable(RefJson(view.info.head).get<std::string>())},
              {"head_changed_here", status.head_changed_here},
              {"refs", std::move(refs)},
              {"next", page.next.empty() ? Json() : Json(PercentEncodeUnprintable(page.next))}};
}

Result<Json> ChangedImportJson(const Request& request, cluster::Repository& repository) {
  return ImportJson(request, QUORATE_TRY(service::ViewAfterCommit(repository)), "");
}

}  // namespace

Result<Json> PostImport(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"name", "object_format"}));
  const auto format =
      git::ParseFormatName(QUORATE_TRY(json.Text("object_format")).value_or("sha1"));
  if (!format) {
    return Error(Code::kInvalidArgument, "object_format must be sha1 or sha256");
  }
  const service::RepositoryHandle made = QUORATE_TRY(service::CreateForImport(
      request.services, request.context,
      {.name = QUORATE_TRY(json.RequiredText("name")), .format = *format}));
  request.name = made->name();
  return WithNameWarning(request, request.name, QUORATE_TRY(ChangedImportJson(request, *made)));
}

Result<Json> ShowImport(Request& request) {
  return ImportJson(request, *request.view, FindQueryValue(request.query, "first").value_or(""));
}

Result<Json> ChangeImport(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"state", "head"}));
  const std::string state = QUORATE_TRY(json.RequiredText("state"));
  const std::optional<std::string> head = QUORATE_TRY(DecodedMember(json, "head"));
  if (state == git::kImportFinished) {
    QUORATE_TRY(
        service::FinishImport(request.services, request.context, *request.repository, head));
  } else if (state == git::kImportUnfinished && !head) {
    QUORATE_TRY(service::BeginImport(request.services, request.context, *request.repository));
  } else {
    return Error(Code::kInvalidArgument, "state must be finished, or unfinished without a head");
  }
  return ChangedImportJson(request, *request.repository);
}

}  // namespace quorate::http
