#include "cli/integrations/mirror_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>

#include "base/secret_text.h"
#include "base/shell_word.h"
#include "base/time_span.h"
#include "base/to_utf8.h"
#include "cli/common/flag_names.h"
#include "cli/common/secret_input.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

std::string PathOfMirror(const MirrorArguments& arguments, std::string_view verb) {
  return fmt::format("/api/v1/mirrors/{}{}?repository={}", PercentEncode(arguments.name), verb,
                     PercentEncode(arguments.repository));
}

// `echo "$CREDENTIAL"` gives an empty line for a public source. It must not remove a stored credential.
Result<std::string> ReadMirrorCredential(const std::string& path, bool is_new) {
  const std::string file = QUORATE_TRY(ReadSecretFile(path));
  if (KeyFileText(file).find("PRIVATE KEY") != std::string::npos) {
    return Error(Code::kInvalidArgument, path + " is a key for SSH; give it with --private-key");
  }
  const bool has_password = file.contains(':');
  const std::vector<std::string> lines =
      SecretLines(file, has_password ? Blanks::kAscii : Blanks::kUnicode);
  if (lines.empty() && is_new) {
    return std::string();
  }
  if (lines.size() != 1 || !Transcode(lines.front(), "UTF-8", "UTF-8")) {
    return Error(Code::kInvalidArgument,
                 path + " must have one line with USER:PASSWORD or a token, in UTF-8 or UTF-16");
  }
  return lines.front();
}

// A key is ASCII. Its comment may be in any encoding, and must only fit into JSON.
Result<std::string> ReadHostKeys(const std::string& key_or_path) {
  std::error_code absent;
  const std::string text = std::filesystem::exists(key_or_path, absent)
                               ? QUORATE_TRY(ReadSecretFile(key_or_path))
                               : key_or_path;
  return ToUtf8(KeyFileText(text), "latin-1");
}

Result<std::string> ReadPrivateKeyOfMirror(const std::string& path) {
  // The usual error would quote the path.
  if (path.contains("PRIVATE KEY")) {
    return Error(Code::kInvalidArgument,
                 "--private-key takes the name of a file, or - for standard input");
  }
  return ToUtf8(KeyFileText(QUORATE_TRY(ReadSecretFile(path))), "latin-1");
}

std::string MirrorAgeText(const Json& object, const char* member) {
  return DescribeTimeSpan(std::chrono::seconds(object.value(member, std::int64_t{0}))) + " ago";
}

// `member` is a text of the server, such as the reason of a failure.
std::string MirrorText(const Json& mirror, const char* member) {
  return NameMirrorCommands(Text(mirror, member), Text(mirror, "repository"), Text(mirror, "name"));
}

void PrintMirrorWarning(const Json& mirror) {
  if (mirror.contains("warning")) {
    PrintWarning({{"warning", MirrorText(mirror, "warning")}});
  }
}

// Empty if there is nothing to say.
std::string MirrorFailureOf(const Json& mirror) {
  const std::string state = Text(mirror, "state");
  const std::string command = fmt::format(
      "quorate mirror sync {} {}", ShellWord(Text(mirror, "repository")), Text(mirror, "name"));
  if (state == "paused" && Text(mirror, "direction") == "push" &&
      mirror.value("deleted_owner", Json()).is_string()) {
    return fmt::format("its owner {} was deleted; `quorate mirror set {} {} --adopt` resumes it",
                       Text(mirror, "deleted_owner"), ShellWord(Text(mirror, "repository")),
                       Text(mirror, "name"));
  }
  if (state == "paused") {
    return fmt::format("it was restored from a backup; `{}` resumes it", command);
  }
  if (state == "stopped") {
    return fmt::format("{}; `{} --force` continues, and deletes here what the source lacks",
                       MirrorText(mirror, "reason"), command);
  }
  return mirror.value("reason", Json()).is_null() ? "" : MirrorText(mirror, "reason");
}

void PrintMirrors(const Json& mirrors, std::size_t count_max) {
  static constexpr std::string_view kRow = "{:<24} {:<12} {:<19} {:<15} {}\n";
  Print(kRow, "REPOSITORY", "MIRROR", "STATE", "LAST SUCCESS", "URL");
  for (std::size_t i = 0; i < std::min(mirrors.size(), count_max); ++i) {
    const Json& mirror = mirrors[i];
    Print(kRow, Text(mirror, "repository"), Text(mirror, "name"),
          Text(mirror, "state") + (mirror.value("running", false) ? ", running" : ""),
          Text(mirror, "last_success_unix") == "-" ? "none known"
                                                   : MirrorAgeText(mirror, "success_age_seconds"),
          (Text(mirror, "direction") == "push" ? "to " : "from ") + Text(mirror, "url"));
    if (const std::string reason = MirrorFailureOf(mirror); !reason.empty()) {
      Print("  {}\n", reason);
    }
    if (mirror.contains("warning")) {
      Print("  warning: {}\n", MirrorText(mirror, "warning"));
    }
  }
}

// The members that `add` and `set` share.
Result<Json> RequestForMirror(const MirrorArguments& arguments, bool is_new) {
  Json request = Json::object();
  if (!arguments.refs.empty()) {
    request["refs"] = arguments.refs;
  }
  if (!arguments.every.empty()) {
    request["every_seconds"] = QUORATE_TRY(ParseShortTimeSpan(arguments.every)).count();
  }
  if (!arguments.credential_file.empty()) {
    request["credential"] = QUORATE_TRY(ReadMirrorCredential(arguments.credential_file, is_new));
  }
  if (!arguments.host_key.empty()) {
    request["host_key"] = QUORATE_TRY(ReadHostKeys(arguments.host_key));
  }
  if (!arguments.private_key.empty()) {
    request["private_key"] = QUORATE_TRY(ReadPrivateKeyOfMirror(arguments.private_key));
  }
  if (arguments.lfs || arguments.no_lfs) {
    request["lfs"] = arguments.lfs;
  }
  return request;
}

}  // namespace

Status MirrorAdd(ApiClient& client, const MirrorArguments& arguments) {
  const bool pushes = arguments.from.empty();
  Json request = QUORATE_TRY(RequestForMirror(arguments, /*is_new=*/true));
  request["name"] = arguments.name;
  request["direction"] = pushes ? "push" : "pull";
  request["url"] = pushes ? arguments.to : arguments.from;
  const Json answer = QUORATE_TRY(
      Ask(client, "POST", "/api/v1/mirrors?repository=" + PercentEncode(arguments.repository),
          request.dump()));
  if (arguments.json) {
    PrintJson(answer);
    return Ok();
  }
  Print("{} now {} {}\n", Text(answer, "repository"), pushes ? "pushes to" : "pulls from",
        Text(answer, "url"));
  if (const std::string key = Text(answer, "public_key"); !arguments.private_key.empty()) {
    Print("It uses this key:\n{}\n", key);
  } else if (key != "-") {
    Print("Allow this key to {} there, and then run `quorate mirror sync {} {}`:\n{}\n",
          pushes ? "write" : "read", ShellWord(arguments.repository), arguments.name, key);
  }
  PrintMirrorWarning(answer);
  return Ok();
}

Status MirrorSet(ApiClient& client, const MirrorArguments& arguments) {
  Json request = QUORATE_TRY(RequestForMirror(arguments, /*is_new=*/false));
  if (!arguments.url.empty()) {
    request["url"] = arguments.url;
  }
  if (arguments.no_credential) {
    request["credential"] = nullptr;
  }
  const Json answer =
      QUORATE_TRY(Ask(client, "PATCH", PathOfMirror(arguments, ""), request.dump()));
  if (arguments.json) {
    PrintJson(answer);
    return Ok();
  }
  Print("changed the mirror {} of {}, which {} {}\n", Text(answer, "name"),
        Text(answer, "repository"),
        Text(answer, "direction") == "push" ? "pushes to" : "pulls from", Text(answer, "url"));
  if (const std::string key = Text(answer, "public_key");
      key != "-" && !(arguments.url.empty() && arguments.private_key.empty())) {
    Print("This key must be allowed there:\n{}\n", key);
  }
  if (const std::string reason = MirrorFailureOf(answer); !reason.empty()) {
    Print("It does not run yet: {}\n", reason);
  }
  PrintMirrorWarning(answer);
  return Ok();
}

Status MirrorList(ApiClient& client, const MirrorArguments& arguments) {
  const std::string scope = arguments.scope.empty() ? "*" : arguments.scope;
  const Json answer =
      QUORATE_TRY(Ask(client, "GET", "/api/v1/mirrors?scope=" + PercentEncode(scope)));
  if (arguments.json) {
    PrintJson(answer);
  } else {
    const Json mirrors = answer.value("mirrors", Json::array());
    PrintMirrors(mirrors, mirrors.size());
  }
  return Ok();
}

Status MirrorSync(ApiClient& client, const MirrorArguments& arguments) {
  const Json request = {{"force", arguments.force}};
  const Result<Json> synced =
      FollowJob(client, "POST", PathOfMirror(arguments, "/sync"), arguments.json, request.dump());
  if (!synced) {
    return Error(synced.error().code(), NameMirrorCommands(synced.error().message(),
                                                           arguments.repository, arguments.name));
  }
  const Json& answer = *synced;
  if (arguments.json) {
    PrintJson(answer);
  } else if (answer.contains("refs_changed")) {
    Print("references changed: {}; LFS files copied: {}\n", Text(answer, "refs_changed"),
          Text(answer, "lfs_files_copied"));
    PrintMirrorWarning(answer);
  }
  const std::string reason = MirrorFailureOf(answer);
  if (reason.empty() && arguments.strict && answer.value("lacks_lfs_files", false)) {
    if (!answer.value("lfs", true)) {
      return Error(
          Code::kConflict,
          fmt::format("LFS files are left out; `quorate mirror set {} {} --lfs` copies them",
                      ShellWord(arguments.repository), arguments.name));
    }
    return Error(Code::kConflict,
                 fmt::format("LFS files are missing; `quorate lfs list {} --missing` names them",
                             ShellWord(arguments.repository)));
  }
  return reason.empty() ? Ok() : Error(Code::kConflict, reason);
}

Status MirrorRemove(ApiClient& client, const MirrorArguments& arguments) {
  const Json answer = QUORATE_TRY(Ask(client, "DELETE", PathOfMirror(arguments, "")));
  if (arguments.json) {
    PrintJson(answer);
  } else {
    Print("removed the mirror {} of {}\n", Text(answer, "removed"), Text(answer, "repository"));
  }
  return Ok();
}

void PrintMirrorSummary(const Json& summary) {
  constexpr std::size_t kShownMax = 10;
  const Json not_ok = summary.value("not_ok", Json::array());
  const int lacking = summary.value("lacking_lfs_files", 0);
  if (lacking > 0) {
    Print("\n{} of {} mirrors lack LFS files; `quorate mirror list` shows them.\n", lacking,
          Text(summary, "count"));
  }
  if (not_ok.empty()) {
    if (lacking == 0) {
      Print("\nAll mirrors work. ");
    }
    Print("The oldest success was {}.\n", MirrorAgeText(summary, "success_age_seconds_max"));
    return;
  }
  Print("\n{} of {} mirrors may be out of date; `quorate mirror list` shows all.\n", not_ok.size(),
        Text(summary, "count"));
  PrintMirrors(not_ok, kShownMax);
}

}  // namespace quorate::cli
