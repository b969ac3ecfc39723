#include "cli/import/destination.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/api_path.h"
#include "base/codes.h"
#include "cli/common/answers.h"
#include "cli/import/git_folder.h"
#include "cli/import/push_messages.h"
#include "cli/lfs/lfs_commands.h"
#include "git/config/import_marks.h"

namespace quorate::cli {
namespace {

constexpr long kHttpForbidden = 403;
constexpr long kHttpNotFound = 404;
constexpr long kHttpTooLarge = 413;

void AddStoredRefs(const Json& page, StoredRepository& stored) {
  for (const Json& ref : page.at("refs")) {
    stored.refs[PercentDecodeLeniently(Text(ref, "ref"))] = {
        .id = ref.at("id").is_null() ? "" : Text(ref, "id"),
        .changed_here = ref.value("changed_here", true)};
  }
}

StoredRepository::Import ImportNamed(std::string_view state) {
  using enum StoredRepository::Import;
  if (state == git::kImportUnfinished) {
    return kUnfinished;
  }
  return state == git::kImportFinished ? kFinished : kNone;
}

// Returns `first`, and then the pieces of `rest`, which may be null.
ApiClient::NextPiece Joined(std::string first, const ApiClient::NextPiece& rest) {
  return [first = std::move(first), rest]() mutable -> Result<std::string> {
    return first.empty() && rest ? rest() : std::exchange(first, {});
  };
}

}  // namespace

std::string Destination::ImportTarget() const {
  return RepositoryApiPath(name_, "import");
}

std::string Destination::GitTarget(std::string_view below) const {
  return fmt::format("/{}.git/{}", EncodePathSegments(name_), below);
}

// Git's routes, the LFS API and proxies answer with a status, and without a code of the API.
Result<std::string> Destination::Classify(Result<std::string> answer) const {
  constexpr std::array<long, 6> kTransientStatuses = {408, 429, 500, 502, 503, 504};
  if (answer) {
    return answer;
  }
  const Code code = answer.error().code();
  const bool passes =
      IsTransient(code) || code == Code::kDeadlineExceeded ||
      (code == Code::kInternal && std::ranges::contains(kTransientStatuses, client_.last_status()));
  if (passes || client_.last_status() == kHttpTooLarge) {
    return Error(passes ? Code::kUnavailable : Code::kResourceExhausted, answer.error().message());
  }
  return answer;
}

Result<StoredRepository> Destination::Describe(std::string_view method, const std::string& target,
                                               const std::string& body) {
  Json page = Json::parse(QUORATE_TRY(Classify(client_.Request(method, target, body))));
  StoredRepository stored{.exists = true,
                          .import = ImportNamed(Text(page, "state")),
                          .format = Text(page, "object_format"),
                          .head = PercentDecodeLeniently(Text(page, "head")),
                          .head_changed_here = page.value("head_changed_here", true),
                          .warning = page.value("warning", "")};
  AddStoredRefs(page, stored);
  while (!page.at("next").is_null()) {
    const std::string next =
        ImportTarget() + "?first=" + PercentEncode(PercentDecodeLeniently(Text(page, "next")));
    page = Json::parse(QUORATE_TRY(Classify(client_.Request("GET", next, ""))));
    AddStoredRefs(page, stored);
  }
  return stored;
}

Result<StoredRepository> Destination::Read() {
  Result<StoredRepository> stored = Describe("GET", ImportTarget(), "");
  return !stored && client_.last_status() == kHttpNotFound ? StoredRepository() : std::move(stored);
}

Result<StoredRepository> Destination::Create(const std::string& format) {
  return Describe("POST", "/api/v1/imports",
                  Json{{"name", name_}, {"object_format", format}}.dump());
}

Result<StoredRepository> Destination::Begin() {
  return Describe("PUT", ImportTarget(), Json{{"state", git::kImportUnfinished}}.dump());
}

Result<StoredRepository> Destination::Finish(const std::string& head) {
  Json body = {{"state", git::kImportFinished}};
  if (!head.empty()) {
    body["head"] = PercentEncode(head);
  }
  return Describe("PUT", ImportTarget(), body.dump());
}

Result<Destination::Variables> Destination::ReadConfig() {
  const Json answer = Json::parse(
      QUORATE_TRY(Classify(client_.Request("GET", RepositoryApiPath(name_, "config"), ""))));
  Variables variables;
  for (const Json& variable : answer.at("config")) {
    variables[Text(variable, "name")] = variable.at("values").get<std::vector<std::string>>();
  }
  return variables;
}

Status Destination::WriteConfig(Variables before, const Variables& after) {
  Json changes = Json::array();
  for (const auto& [name, values] : after) {
    changes.push_back({{"name", name}, {"values", values}, {"expected", before[name]}});
  }
  const Result<std::string> answer = Classify(client_.Request(
      "PATCH", RepositoryApiPath(name_, "config"), Json{{"config", changes}}.dump()));
  if (!answer && client_.last_status() == kHttpForbidden) {
    return Error(Code::kPermissionDenied, answer.error().message());
  }
  return answer ? Ok() : Status(answer.error());
}

Result<HideRules> Destination::ReadHideRules() {
  HideRules rules = QUORATE_TRY(ReadConfig());
  std::erase_if(rules, [](const auto& variable) { return !IsHideVariable(variable.first); });
  return rules;
}

Result<std::string> Destination::OfferDescription(const std::string& description) {
  const std::string name(kDescriptionVariable);
  Variables variables = QUORATE_TRY(ReadConfig());
  if (!variables[name].empty()) {
    return variables[name].back();
  }
  QUORATE_TRY(WriteConfig({}, {{name, {description}}}));
  return description;
}

Result<std::set<std::string>> Destination::ReadPurgeList() {
  const Json answer = Json::parse(
      QUORATE_TRY(Classify(client_.Request("GET", RepositoryApiPath(name_, "purged"), ""))));
  return answer.at("objects").get<std::set<std::string>>();
}

Status Destination::Purge(std::span<const std::string> ids) {
  constexpr std::size_t kIdsPerPurge = 500;
  for (std::size_t at = 0; at < ids.size(); at += kIdsPerPurge) {
    const auto some = ids.subspan(at, std::min(kIdsPerPurge, ids.size() - at));
    const Json body = {{"objects", std::vector(some.begin(), some.end())}};
    const Result<Json> result = RunJob(client_, name_, "purge", /*quiet=*/true, body.dump());
    if (!result) {
      return Classify(result.error()).error();
    }
  }
  return Ok();
}

Result<Destination::Refusals> Destination::Push(std::span<const RefMove> moves,
                                                const std::string& format,
                                                const ApiClient::NextPiece& pack) {
  const ApiClient::Upload body{.type = "application/x-git-receive-pack-request",
                               .next = Joined(RenderImportCommands(moves, format, fsck_), pack)};
  return ParseImportAnswer(
      QUORATE_TRY(Classify(client_.Transfer("POST", GitTarget("git-receive-pack"), body))), moves);
}

Result<std::vector<Destination::LfsNeed>> Destination::AskForLfsFiles(
    std::span<const LfsFile> files) {
  Json request = {{"operation", "upload"}, {"transfers", {"basic"}}, {"objects", Json::array()}};
  for (const LfsFile& file : files) {
    request["objects"].push_back({{"oid", file.id}, {"size", file.size}});
  }
  std::string text = request.dump();
  const ApiClient::Upload body{
      .type = "application/vnd.git-lfs+json", .size = text.size(), .next = Joined(text, nullptr)};
  const Json answer = Json::parse(
      QUORATE_TRY(Classify(client_.Transfer("POST", GitTarget("info/lfs/objects/batch"), body))));
  std::vector<LfsNeed> needs;
  for (std::size_t i = 0; i < files.size(); ++i) {  // The server keeps the order.
    const Json& object = answer.at("objects").at(i);
    needs.push_back({.is_needed = object.contains("actions"),
                     .refusal = object.contains("error") ? Text(object["error"], "message") : ""});
  }
  return needs;
}

Result<std::set<std::string>> Destination::ListMissingLfsFiles() {
  const Result<Json> files =
      FetchLfsFiles(client_, {.repository = name_, .path = "", .missing = true});
  if (!files) {
    return Classify(files.error()).error();
  }
  std::set<std::string> ids;
  for (const Json& file : *files) {
    ids.insert(Text(file, "oid"));
  }
  return ids;
}

// Not to the link of the batch, which may name an address that this machine cannot reach, or needs a token there.
Status Destination::UploadLfsFile(const LfsFile& file, const ApiClient::NextPiece& content) {
  const ApiClient::Upload body{
      .type = "application/octet-stream", .size = file.size, .next = content};
  QUORATE_TRY(Classify(client_.Transfer("PUT", GitTarget("info/lfs/objects/" + file.id), body)));
  return Ok();
}

}  // namespace quorate::cli
