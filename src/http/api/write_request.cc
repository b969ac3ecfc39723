#include "http/api/write_request.h"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/percent.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "query/write/file_actions.h"
#include "service/push/default_branch.h"

namespace quorate::http {
namespace {

constexpr std::size_t kWriteItemsMax = 1000;
constexpr int kWriteMembersMax = 10'000;

Error BadMember(std::string_view member, std::string_view why) {
  return {Code::kInvalidArgument, fmt::format("\"{}\" {}", member, why)};
}

// JSON cannot hold bytes that are not UTF-8, so a name may be given by its escaped twin. Empty: both are missing.
Result<std::string> NameIn(const JsonRequest& object, const std::string& member) {
  const std::optional<std::string> escaped = QUORATE_TRY(object.Text(member + "_escaped"));
  std::optional<std::string> name =
      escaped ? PercentDecode(*escaped) : QUORATE_TRY(object.Text(member)).value_or("");
  if (!name || name->contains('\0')) {
    return BadMember(member, "has a malformed escape or a NUL");
  }
  return *std::move(name);
}

Result<std::string> RequiredNameIn(const JsonRequest& object, const std::string& member) {
  std::string name = QUORATE_TRY(NameIn(object, member));
  return name.empty() ? Result<std::string>(BadMember(member, "is missing")) : std::move(name);
}

// Null becomes the zero id.
Result<std::optional<git::ObjectId>> IdIn(const JsonRequest& object, std::string_view member,
                                          git::ObjectFormat format) {
  if (object.IsNull(member)) {
    return std::optional(git::ObjectId::Zero(format));
  }
  const std::optional<std::string> hex = QUORATE_TRY(object.Text(member));
  const std::optional<git::ObjectId> id = hex ? git::ObjectId::FromHex(format, *hex) : std::nullopt;
  if (hex && !id) {
    return BadMember(member, fmt::format("must be null or an id of {} hexadecimal digits",
                                         2 * git::RawSize(format)));
  }
  return id;
}

// "+0130"
Result<int> MinutesEastOf(std::string_view zone) {
  const bool has_sign = zone.size() == 5 && (zone.front() == '+' || zone.front() == '-');
  const std::optional<std::uint64_t> digits = has_sign ? ParseNumber(zone.substr(1)) : std::nullopt;
  if (!digits || *digits / 100 > 23 || *digits % 100 > 59) {
    return BadMember("timezone", "must have the form +HHMM or -HHMM");
  }
  return (zone.front() == '-' ? -1 : 1) * static_cast<int>(*digits / 100 * 60 + *digits % 100);
}

Result<query::Identity> PersonIn(const JsonRequest& body, std::string_view member,
                                 query::Identity fallback) {
  const std::optional<JsonRequest> person =
      QUORATE_TRY(body.Object(member, {"name", "email", "time_unix", "timezone"}));
  if (!person) {
    return fallback;
  }
  constexpr std::int64_t kLastSecond = 253'402'300'799;  // Of the year 9999.
  const auto seconds = QUORATE_TRY(person->Number("time_unix")).value_or(fallback.seconds);
  if (seconds > kLastSecond) {
    return BadMember("time_unix", "must be before the year 10000");
  }
  return query::Identity{
      .name = QUORATE_TRY(person->RequiredText("name")),
      .email = QUORATE_TRY(person->RequiredText("email")),
      .seconds = seconds,
      .minutes_east =
          QUORATE_TRY(MinutesEastOf(QUORATE_TRY(person->Text("timezone")).value_or("+0000")))};
}

Result<service::BranchWrite> BranchIn(const JsonRequest& body, git::ObjectFormat format) {
  return service::BranchWrite{
      .branch = service::FullBranchName(QUORATE_TRY(RequiredNameIn(body, "branch"))),
      .old = QUORATE_TRY(IdIn(body, "old", format))};
}

Result<query::FileAction::Kind> KindOfAction(std::string_view name) {
  using Kind = query::FileAction::Kind;
  static constexpr std::array<std::pair<std::string_view, Kind>, 6> kKinds = {
      {{"write", Kind::kWrite},
       {"create", Kind::kCreate},
       {"update", Kind::kUpdate},
       {"move", Kind::kMove},
       {"delete", Kind::kDelete},
       {"chmod", Kind::kChangeMode}}};
  for (const auto& [word, kind] : kKinds) {
    if (word == name) {
      return kind;
    }
  }
  return BadMember("action", "must be write, create, update, move, delete or chmod");
}

Result<std::optional<std::string>> ContentIn(const JsonRequest& file) {
  const std::optional<std::string> encoded = QUORATE_TRY(file.Text("content_base64"));
  std::optional<std::string> content = QUORATE_TRY(file.Text("content"));
  if (encoded && content) {
    return BadMember("content", "excludes \"content_base64\"");
  }
  if (encoded) {
    content = Base64Decode(*encoded);
    if (!content) {
      return BadMember("content_base64", "is not Base64");
    }
  }
  return content;
}

Status CheckMembersOfAction(const service::FileChange& change) {
  using Kind = query::FileAction::Kind;
  const Kind kind = change.action.kind;
  if (kind != Kind::kMove &&
      change.content.has_value() == (kind == Kind::kDelete || kind == Kind::kChangeMode)) {
    return BadMember("content", change.content ? "does not fit this action" : "is missing");
  }
  if (change.action.from.empty() == (kind == Kind::kMove)) {
    return BadMember("from", kind == Kind::kMove ? "is missing" : "does not fit this action");
  }
  if (kind == (change.action.executable ? Kind::kDelete : Kind::kChangeMode)) {
    return BadMember("executable",
                     kind == Kind::kDelete ? "does not fit this action" : "is missing");
  }
  return Ok();
}

Result<service::FileChange> FileChangeIn(const JsonRequest& file, git::ObjectFormat format) {
  using Kind = query::FileAction::Kind;
  const Kind kind = QUORATE_TRY(KindOfAction(QUORATE_TRY(file.Text("action")).value_or("write")));
  const bool adds_file = kind == Kind::kWrite || kind == Kind::kCreate || kind == Kind::kMove;
  const std::string from = QUORATE_TRY(NameIn(file, "from"));
  service::FileChange change{
      .action = {.kind = kind,
                 .path =
                     QUORATE_TRY(query::CheckFilePath(QUORATE_TRY(RequiredNameIn(file, "path")))),
                 .from = from.empty() ? from : QUORATE_TRY(query::CheckFilePath(from)),
                 .executable = QUORATE_TRY(file.Flag("executable")),
                 .expected = QUORATE_TRY(IdIn(file, "old_blob", format)),
                 .keeps_folder = QUORATE_TRY(file.Flag("keep_folder")).value_or(adds_file)},
      .content = QUORATE_TRY(ContentIn(file))};
  QUORATE_TRY(CheckMembersOfAction(change));
  return change;
}

Result<git::PushCommand> RefCommandIn(const JsonRequest& item, git::ObjectFormat format) {
  const std::optional<git::ObjectId> before = QUORATE_TRY(IdIn(item, "old", format));
  const std::optional<git::ObjectId> after = QUORATE_TRY(IdIn(item, "new", format));
  if (!before || !after) {
    return BadMember(before ? "new" : "old", "is missing; null stands for no reference");
  }
  return git::PushCommand{
      .old_id = *before, .new_id = *after, .ref = QUORATE_TRY(RequiredNameIn(item, "ref"))};
}

// Errors name the item.
template <class T>
Result<std::vector<T>> ItemsIn(const JsonRequest& body, std::string_view member,
                               std::initializer_list<std::string_view> known,
                               git::ObjectFormat format,
                               Result<T> (*parse)(const JsonRequest&, git::ObjectFormat)) {
  const std::vector<JsonRequest> objects = QUORATE_TRY(body.RequiredObjects(member, known));
  if (objects.empty() || objects.size() > kWriteItemsMax) {
    return BadMember(member, fmt::format("must have 1 to {} items", kWriteItemsMax));
  }
  std::vector<T> items;
  for (const JsonRequest& object : objects) {
    Result<T> item = parse(object, format);
    if (!item) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{}[{}]: {}", member, items.size(), item.error().message()));
    }
    items.push_back(*std::move(item));
  }
  return items;
}

Result<service::BranchMerge::FastForward> FastForwardIn(const JsonRequest& body) {
  using FastForward = service::BranchMerge::FastForward;
  const std::string word = QUORATE_TRY(body.Text("fast_forward")).value_or("never");
  if (word != "never" && word != "allow" && word != "only") {
    return BadMember("fast_forward", "must be never, allow or only");
  }
  return word == "never"   ? FastForward::kNever
         : word == "allow" ? FastForward::kAllow
                           : FastForward::kOnly;
}

}  // namespace

WriteDefaults DefaultsOfWrite(const Request& request) {
  const std::string& user = request.context.caller.user;
  const auto now =
      std::chrono::duration_cast<std::chrono::seconds>(request.services.deps.clock.WallUnix());
  return {.format = request.repository->format(),
          .author = {.name = user.empty() ? "Quorate" : user, .seconds = now.count()}};
}

Result<service::CommitWords> WordsIn(const JsonRequest& body, const WriteDefaults& defaults,
                                     std::string message) {
  if (message.empty()) {
    return BadMember("message", "must not be empty");
  }
  const query::Identity author = QUORATE_TRY(PersonIn(body, "author", defaults.author));
  query::Identity committer = author;
  committer.seconds = defaults.author.seconds;
  return service::CommitWords{.author = author,
                              .committer = QUORATE_TRY(PersonIn(body, "committer", committer)),
                              .message = std::move(message)};
}

Result<BranchRequest<service::FilesCommit>> ParseCommitRequest(const std::string& body,
                                                               const WriteDefaults& defaults) {
  const JsonRequest json = QUORATE_TRY(
      JsonRequest::Parse(body,
                         {"branch", "branch_escaped", "old", "start", "start_escaped", "message",
                          "author", "committer", "files", "apply_attributes"},
                         kWriteMembersMax));
  BranchRequest<service::FilesCommit> request{.write = QUORATE_TRY(BranchIn(json, defaults.format)),
                                              .change = {}};
  request.change.words =
      QUORATE_TRY(WordsIn(json, defaults, QUORATE_TRY(json.RequiredText("message"))));
  request.change.changes =
      QUORATE_TRY(ItemsIn(json, "files",
                          {"action", "path", "path_escaped", "from", "from_escaped", "content",
                           "content_base64", "executable", "old_blob", "keep_folder"},
                          defaults.format, FileChangeIn));
  QUORATE_TRY(json.CheckNotEmpty("start"));
  QUORATE_TRY(json.CheckNotEmpty("start_escaped"));
  request.change.start = QUORATE_TRY(NameIn(json, "start"));
  request.change.applies_attributes = QUORATE_TRY(json.Flag("apply_attributes")).value_or(true);
  request.change.may_be_root = request.write.old.has_value();
  request.write.is_light = request.change.is_light();
  return request;
}

Result<BranchRequest<service::BranchMerge>> ParseMergeRequest(const std::string& body,
                                                              const WriteDefaults& defaults) {
  const JsonRequest json = QUORATE_TRY(
      JsonRequest::Parse(body, {"branch", "branch_escaped", "old", "source", "source_escaped",
                                "message", "author", "committer", "fast_forward"}));
  BranchRequest<service::BranchMerge> request{.write = QUORATE_TRY(BranchIn(json, defaults.format)),
                                              .change = {}};
  request.change.source = QUORATE_TRY(RequiredNameIn(json, "source"));
  request.change.fast_forward = QUORATE_TRY(FastForwardIn(json));
  const std::string usual = fmt::format("Merge '{}' into '{}'", request.change.source,
                                        QUORATE_TRY(NameIn(json, "branch")));
  request.change.words =
      QUORATE_TRY(WordsIn(json, defaults, QUORATE_TRY(json.Text("message")).value_or(usual)));
  return request;
}

Result<std::vector<git::PushCommand>> ParseRefsRequest(const std::string& body,
                                                       git::ObjectFormat format) {
  return ItemsIn(QUORATE_TRY(JsonRequest::Parse(body, {"refs"}, kWriteMembersMax)), "refs",
                 {"ref", "ref_escaped", "old", "new"}, format, RefCommandIn);
}

}  // namespace quorate::http
