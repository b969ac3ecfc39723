#include "cli/repo/admin_commands.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <utility>

#include "base/api_path.h"
#include "base/byte_size.h"
#include "cli/common/answers.h"
#include "cli/common/long_lists.h"
#include "cli/common/terminal.h"
#include "cli/repo/config_requests.h"
#include "git/config/import_marks.h"

namespace quorate::cli {
namespace {

constexpr std::string_view kRepositoriesPath = "/api/v1/repositories";

std::string ShortId(const Json& event, const char* field) {
  const std::string id = Text(event, field);
  return id.size() > 12 ? id.substr(0, 12) : id;
}

// What the next repack does, and when.
std::string DescribeRepack(const Json& storage) {
  const std::string need = storage.value("upkeep", "none");
  if (need == "none") {
    return "nothing to do";
  }
  std::string text = need == "soon" ? "due now" : "due within two hours of the last push";
  if (const auto packs = storage.value("packs_to_join", std::uint64_t{0}); packs > 0) {
    text += fmt::format("; {} packs to merge", packs);
  }
  if (const auto loose = storage.value("loose_objects", std::uint64_t{0}); loose > 0) {
    text += fmt::format("; {} loose objects to pack", loose);
  }
  if (const auto objects = storage.value("objects_not_indexed", std::uint64_t{0}); objects > 0) {
    text += fmt::format("; {} objects not indexed", objects);
  }
  return text;
}

void PrintStorage(const Json& storage) {
  const bool joined = storage.value("last_joined_unix_micros", Json()).is_number();
  Print("{:<16} {} in {} files\n", "size", ReadableSize(storage.value("bytes", std::uint64_t{0})),
        Text(storage, "files"));
  Print("{:<16} {}\n", "packs", Text(storage, "packs"));
  Print("{:<16} {}\n", "objects", Text(storage, "objects"));
  if (storage.value("lfs_files", std::uint64_t{0}) > 0) {
    Print("{:<16} {} in {} files\n", "lfs",
          ReadableSize(storage.value("lfs_bytes", std::uint64_t{0})), Text(storage, "lfs_files"));
  }
  if (storage.value("lfs_files_without_pointers", std::uint64_t{0}) > 0) {
    Print(
        "{:<16} {} in {} files without pointers here, which other repositories may use; `repo gc "
        "--lfs-without-pointers` removes them\n",
        "lfs_kept", ReadableSize(storage.value("lfs_bytes_without_pointers", std::uint64_t{0})),
        Text(storage, "lfs_files_without_pointers"));
  }
  if (const auto shared = storage.value("shared_bytes", std::uint64_t{0}); shared > 0) {
    Print("{:<16} {}\n", "shared", ReadableSize(shared));
  }
  Print("{:<16} {}\n", "packs_joined",
        joined ? EventTime(storage, "last_joined_unix_micros") : "-");
  Print("{:<16} {}\n", "upkeep", DescribeRepack(storage));
}

// The count is a job of its own, because it reads every object.
Status AddLfsFilesWithoutPointers(ApiClient& client, const std::string& name, Json& storage) {
  Result<Json> count = Json::object();
  if (storage.value("lfs_files", std::uint64_t{0}) > 0) {
    count = FollowJob(client, "GET", RepositoryApiPath(name, "lfs/without-pointers"),
                      /*quiet=*/true, "");
  }
  if (!count) {
    return std::move(count).error().Wrap("cannot count the LFS files without pointers");
  }
  storage["lfs_files_without_pointers"] = count->value("files", std::uint64_t{0});
  storage["lfs_bytes_without_pointers"] = count->value("bytes", std::uint64_t{0});
  return Ok();
}

std::string_view ImportNote(const Json& event) {
  const auto options = event.value("push_options", std::vector<std::string>());
  if (git::IsUncheckedImport(options)) {
    return "  (import without scripts, rules and webhooks)";
  }
  return git::IsImport(options) ? "  (import)" : "";
}

std::string_view ForcedNote(const Json& event) {
  const Json forced = event.value("forced", Json());
  if (!forced.is_boolean()) {
    return "  (perhaps forced)";
  }
  return forced.get<bool>() ? "  (forced)" : "";
}

// The server ends a page early after long walks of the history.
Result<Json> ReadLogEvents(ApiClient& client, const RepoLogArguments& arguments) {
  Json events = Json::array();
  for (std::string cursor;;) {
    const Json page = QUORATE_TRY(Ask(
        client, "GET",
        fmt::format("{}?limit={}&ref={}&forced=true{}", RepositoryApiPath(arguments.name, "log"),
                    arguments.limit - std::ssize(events), PercentEncode(arguments.ref), cursor)));
    for (const Json& event : page.value("events", Json::array())) {
      events.push_back(event);
    }
    if (std::ssize(events) >= arguments.limit || !page.value("next", Json()).is_string()) {
      return events;
    }
    cursor = "&cursor=" + PercentEncode(Text(page, "next"));
  }
}

}  // namespace

Status RepoCreate(ApiClient& client, const RepoCreateArguments& arguments) {
  Json request = {{"name", arguments.name}};
  if (arguments.replicas > 0) {
    request["replicas"] = arguments.replicas;
  }
  if (arguments.reuses_name) {
    request["reuse_name"] = true;
  }
  if (!arguments.object_format.empty()) {
    request["object_format"] = arguments.object_format;
  }
  if (!arguments.default_branch.empty()) {
    request["default_branch"] = arguments.default_branch;
  }
  const Json answer = QUORATE_TRY(Ask(client, "POST", kRepositoriesPath, request.dump()));
  Print("created {}\n", arguments.name);
  PrintWarning(answer);
  return Ok();
}

Status RepoSet(ApiClient& client, const std::string& name, const std::string& default_branch,
               const std::string& description) {
  if (!default_branch.empty()) {
    const Json request = {{"default_branch", default_branch}};
    QUORATE_TRY(client.Request("PATCH", RepositoryApiPath(name), request.dump()));
    Print("{} has default branch {}\n", name, default_branch);
  }
  if (!description.empty()) {
    const Json change = {{"name", "gitweb.description"}, {"values", Json::array({description})}};
    QUORATE_TRY(
        client.Request("PATCH", ConfigPath(name), Json{{"config", Json::array({change})}}.dump()));
    Print("{} has the description: {}\n", name, description);
  }
  return Ok();
}

Status RepoList(ApiClient& client, const std::string& prefix, bool json) {
  const auto for_each = [&](const ItemVisitor& visit) {
    return ForEachRepository(client, visit, prefix);
  };
  const auto print_name = [](const Json& repository) { Print("{}\n", Text(repository, "name")); };
  QUORATE_TRY(json ? PrintJsonWithList(Json::object(), "repositories", for_each)
                   : for_each(print_name));
  const Result<Json> server =
      client.is_anonymous() ? Ask(client, "GET", "/api/v1/server") : Json::object();
  if (server && server->value("has_users", false)) {
    fmt::print(
        stderr,
        "quorate: not logged in, so only public repositories are listed; set QUORATE_TOKEN\n");
  }
  return Ok();
}

Status RepoInfo(ApiClient& client, const std::string& name, bool json) {
  Json document = QUORATE_TRY(Ask(client, "GET", RepositoryApiPath(name)));
  Status counted = document.contains("storage")
                       ? AddLfsFilesWithoutPointers(client, name, document["storage"])
                       : Ok();
  if (json) {
    PrintJson(document);
    return counted;
  }
  for (const auto& [field, value] : document.items()) {
    if (!value.is_object()) {
      Print("{:<16} {}\n", field,
            value.is_array() ? List(document, field.c_str()) : Text(document, field.c_str()));
    }
  }
  if (const auto storage = document.find("storage"); storage != document.end()) {
    PrintStorage(*storage);
  }
  return counted;
}

namespace {

// Settings belong to names. A caller who may see the grants may also remove them.
void SayWhatReservesName(ApiClient& client, const std::string& name, const Json& deleted) {
  if (!deleted.value("reserved_by", Json::array()).empty()) {
    Print(
        "The name stays reserved for these settings: {}. `repo restore` and `repo create "
        "--reuse-name` take them over.\n",
        List(deleted, "reserved_by"));
  }
  const Result<Json> answer = Ask(client, "GET", "/api/v1/grants");
  for (const Json& grant : answer ? answer->value("grants", Json::array()) : Json::array()) {
    if (grant.value("scope", "") == name) {
      Print(
          "{} may {} a repository that takes the name over. To revoke that: quorate grant remove "
          "{} {}\n",
          Text(grant, "subject"), Text(grant, "level"), Text(grant, "subject"), name);
    }
  }
}

}  // namespace

Status RepoDelete(ApiClient& client, const std::string& name, bool force, bool without_archive) {
  const Json deleted =
      QUORATE_TRY(Ask(client, "DELETE",
                      RepositoryApiPath(name, force             ? "?force=1"
                                              : without_archive ? "?without_archive=1"
                                                                : "")));
  Print("deleted {}{}\n", name, without_archive ? "; the archive may lack its last pushes" : "");
  SayWhatReservesName(client, name, deleted);
  return Ok();
}

Status RepoLog(ApiClient& client, const RepoLogArguments& arguments) {
  const Json events = QUORATE_TRY(ReadLogEvents(client, arguments));
  if (arguments.json) {
    PrintJson(Json{{"events", events}});
    return Ok();
  }
  for (const Json& event : events) {
    Print("{:>8}  {}  {:>12} -> {:<12}  {}  {}{}{}\n", Text(event, "lsn"), EventTime(event),
          ShortId(event, "old"), ShortId(event, "new"), Text(event, "ref"), Text(event, "actor"),
          ForcedNote(event), ImportNote(event));
  }
  return Ok();
}

Status RepoTransaction(ApiClient& client, const RepoTransactionArguments& arguments) {
  const Json document = QUORATE_TRY(
      Ask(client, "GET",
          RepositoryApiPath(arguments.name, "transactions/" + PercentEncode(arguments.id))));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  const std::string state = Text(document, "state");
  if (state == "committed") {
    Print("committed at {}, {}, by {}\n", Text(document, "lsn"), EventTime(document),
          Text(document, "actor"));
  } else if (state == "aborted") {
    Print("aborted, {}: {}: {}\n", EventTime(document), Text(document, "code"),
          Text(document, "reason"));
  } else if (state == "in_flight") {
    Print("unknown yet: it is in flight; ask again\n");
  } else if (state == "not_found") {
    Print(
        "not committed; it never arrived, or it was aborted on another node or too long ago for "
        "the reason to be remembered\n");
  } else {
    Print("too old: transaction ids are kept from {} on, and it is not among them\n",
          Text(document, "known_from"));
  }
  return Ok();
}

}  // namespace quorate::cli
