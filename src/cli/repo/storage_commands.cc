#include "cli/repo/storage_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "base/api_path.h"
#include "base/bytes.h"
#include "base/time_span.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

// "1 pack", "2 packs".
std::string Count(const Json& result, const char* member, std::string_view thing) {
  const auto count = result.value(member, std::uint64_t{0});
  return fmt::format("{} {}{}", count, thing, count == 1 ? "" : "s");
}

// Pointers without a file are no damage of the server: their files may never have been sent.
void PrintLfsCheck(const Json& result, const std::string& name) {
  for (const Json& repaired : result.value("mended", Json::array())) {
    Print("node {}: {}; repaired from an intact copy\n", Text(repaired, "node"),
          repaired.value("reason", ""));
  }
  const Json lfs = result.value("lfs", Json::object());
  for (const Json& missing : lfs.value("missing_list", Json::array())) {
    Print("pointer without a file: {} {}\n", missing.value("oid", ""),
          Printable(missing.value("path", "")));
  }
  if (lfs.value("missing", std::uint64_t{0}) > 0) {
    Print(
        "{} lacks {}. Unless another store keeps them, send them with `git lfs push --all` from a "
        "clone that has them\n",
        name, Count(lfs, "missing", "LFS file"));
  }
  if (lfs.value("files", std::uint64_t{0}) > 0) {
    Print("hashed {}\n", Count(lfs, "files", "LFS file"));
  }
}

// The nodes of a check by their result. Damaged ones are in neither list.
struct CheckedNodes {
  std::vector<std::uint64_t> intact{};
  std::vector<std::uint64_t> unchecked{};
};

CheckedNodes SortCheckedNodes(const Json& result) {
  CheckedNodes nodes;
  for (const Json& replica : result.value("replicas", Json::array())) {
    const auto node = replica.value("node", std::uint64_t{0});
    if (replica.contains("not_checked")) {
      nodes.unchecked.push_back(node);
    } else if (replica.value("replaced", false) ||
               replica.value("damages", std::uint64_t{0}) == 0) {
      nodes.intact.push_back(node);
    }
  }
  return nodes;
}

std::string AdviseOnDamage(const CheckedNodes& nodes) {
  if (!nodes.intact.empty()) {
    return fmt::format(
        "No damage was found on node {}. A copy from there repairs it once that replica is up to "
        "date and all voters answer. If most nodes are lost for good, run `quorate recover`",
        fmt::join(nodes.intact, ", "));
  }
  return fmt::format(
      "{}If there is an archive, `quorate repo restore` brings back an intact copy under another "
      "name",
      nodes.unchecked.empty() ? "" : "A replica that was not checked may be intact. ");
}

}  // namespace

Status RepoFork(ApiClient& client, const std::string& name, const std::string& fork,
                bool reuses_name, const std::string& revision, bool drops_history) {
  Json request = {{"name", fork}};
  if (reuses_name) {  // Release 0.4.0 refuses the member.
    request["reuse_name"] = true;
  }
  if (!revision.empty()) {
    request["rev"] = revision;
  }
  if (drops_history) {
    request["history"] = false;
  }
  const std::string target = RepositoryApiPath(name, "fork");
  const Json answer = QUORATE_TRY(Ask(client, "POST", target, request.dump()));
  Print("{} has {} {} has{}\n", fork, drops_history ? "the files that" : "what", name,
        revision.empty() ? "" : " at " + revision);
  PrintWarning(answer);
  return Ok();
}

Status RepoGc(ApiClient& client, const std::string& name, const std::string& prune,
              bool without_archive, bool unshare, bool lfs_without_pointers, bool json) {
  Json request = Json::object();
  if (lfs_without_pointers) {
    request["lfs_without_pointers"] = true;
  }
  if (unshare) {
    request["unshare"] = true;
  }
  if (without_archive) {
    request["without_archive"] = true;
  }
  if (prune == "now") {
    request["prune_seconds"] = 0;
  } else if (!prune.empty()) {
    request["prune_seconds"] = QUORATE_TRY(ParseTimeSpan(prune)).count();
  }
  const Json result = QUORATE_TRY(RunJob(client, name, "gc", json, request.dump()));
  Status pruned =
      result.value("prune_error", Json()).is_string()
          ? Status(Error(Code::kUnavailable, "could not prune: " + Text(result, "prune_error")))
          : Ok();
  if (json) {
    PrintJson(result);
    return pruned;
  }
  if (result.value("objects_removed", std::uint64_t{0}) > 0) {
    Print("removed {} that were unreachable\n", Count(result, "objects_removed", "object"));
  }
  if (result.value("lfs_files_removed", std::uint64_t{0}) > 0) {
    Print("removed {} that nothing pointed to\n", Count(result, "lfs_files_removed", "LFS file"));
  }
  if (result.value("waits_for_version", false)) {
    Print("nothing is removed by age until `quorate cluster finalize`; --prune now works\n");
  }
  if (result.value("waits_for_archive", false)) {
    Print("what the archive lacks stays until it is archived; --without-archive removes it now\n");
  } else if (without_archive) {
    Print("did not wait for the archive\n");
  }
  if (result.value("packs_joined", std::uint64_t{0}) == 0) {
    Print("{} has nothing to repack\n", name);
  } else {
    Print("joined {} with {}\n", Count(result, "packs_joined", "pack"),
          Count(result, "objects", "object"));
  }
  return pruned;
}

Status RepoFsck(ApiClient& client, const std::string& name, bool json) {
  const Json result = QUORATE_TRY(RunJob(client, name, "fsck", json));
  const Json& bucket = MemberOf(result, "lfs_bucket");
  const std::uint64_t in_bucket = bucket.is_null() ? 0 : NumberOf(bucket, "damaged");
  const std::uint64_t damages = NumberOf(result, "damages") - in_bucket;
  if (json) {
    PrintJson(result);
  } else {
    const Json list = result.value("list", Json::array());
    const Json replicas = result.value("replicas", Json::array());
    for (const Json& damage : list) {
      const std::string node =
          replicas.size() > 1 ? fmt::format("node {}: ", damage.value("node", std::uint64_t{0}))
                              : std::string();
      Print("{}{} {}: {}\n", node, damage.value("kind", ""), damage.value("name", ""),
            damage.value("reason", ""));
    }
    for (const Json& replica : replicas) {
      const auto node = replica.value("node", std::uint64_t{0});
      if (replica.value("replaced", false)) {
        Print("node {} was damaged ({}), and has an intact copy now\n", node,
              Count(replica, "damages", "finding"));
      }
      if (replica.contains("not_checked")) {
        Print("node {} was not checked: {}\n", node, replica.value("not_checked", ""));
      }
    }
    if (damages > list.size()) {
      Print("and {} more\n", damages - list.size());
    }
    for (const Json& id : MemberOf(bucket, "damaged_list")) {
      Print("missing or damaged in the bucket: LFS file {}\n", id.get<std::string>());
    }
    PrintLfsCheck(result, name);
    if (result.contains("incomplete")) {
      Print("not everything was checked: {}\n", result.value("incomplete", ""));
    }
  }
  if (result.value("replacing", false)) {
    return Error(Code::kCorruption,
                 fmt::format("{} is damaged on the node that answered. It now gets a copy from "
                             "another one. Repeat the command to check that",
                             name));
  }
  const CheckedNodes nodes = SortCheckedNodes(result);
  if (damages > 0) {
    return Error(Code::kCorruption,
                 fmt::format("{} is damaged: {}. {}", name, Count(result, "damages", "finding"),
                             AdviseOnDamage(nodes)));
  }
  if (in_bucket > 0) {
    return Error(
        Code::kCorruption,
        fmt::format("the bucket lacks intact copies of {} of {}. The nodes repair them from a "
                    "cache or the archive. Otherwise run `git lfs push --all` in a clone",
                    Count(bucket, "damaged", "LFS file"), name));
  }
  if (MemberOf(bucket, "checked") == false) {
    return Error(Code::kUnavailable,
                 fmt::format("the LFS files of {} were not checked, because the bucket cannot be "
                             "read. The server's log has the reason",
                             name));
  }
  if (!json && nodes.unchecked.empty()) {
    Print("{} is whole: {} with {}\n", name, Count(result, "packs", "pack"),
          Count(result, "objects", "object"));
  } else if (!json && !nodes.intact.empty()) {
    Print("no damage was found on node {}\n", fmt::join(nodes.intact, ", "));
  }
  if (!nodes.unchecked.empty()) {
    return Error(Code::kUnavailable,
                 fmt::format("{} was not checked on node {}, and may be damaged there. Repeat the "
                             "command when `quorate cluster health --wait` succeeds",
                             name, fmt::join(nodes.unchecked, ", ")));
  }
  return Ok();
}

Result<std::int64_t> LastMicrosecondOf(const std::string& moment) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return QUORATE_TRY(ParseMoment(moment, now / std::chrono::seconds(1))) * 1'000'000 + 999'999;
}

Status RepoRestore(ApiClient& client, const RepoRestoreArguments& arguments) {
  Json request = {{"from", arguments.repository}};
  if (!arguments.until.empty()) {
    request["until_unix_micros"] = QUORATE_TRY(LastMicrosecondOf(arguments.until));
  }
  if (arguments.approximate) {
    request["approximate"] = true;
  }
  if (arguments.lsn > 0) {
    request["lsn"] = arguments.lsn;
  }
  if (!arguments.archive.empty()) {
    request["archive"] = arguments.archive;
    request["key_file"] = arguments.key_file;
  }
  const Json result =
      QUORATE_TRY(RunJob(client, arguments.as, "restore", arguments.json, request.dump()));
  Status end = result.contains("incomplete")
                   ? Status(Error(Code::kCorruption, result.value("incomplete", "")))
                   : Ok();
  if (arguments.json) {
    PrintJson(result);
    return end;
  }
  Print("{} is {} after its entry {}, of {} UTC\n", arguments.as, arguments.repository,
        Text(result, "lsn"), TimeText(result.value("unix_micros", std::int64_t{0}) / 1'000'000));
  if (const auto omitted = result.find("first_omitted"); omitted != result.end()) {
    Print("first change left out: entry {}, of {} UTC, by {}: {}\n", Text(*omitted, "lsn"),
          TimeText(omitted->value("unix_micros", std::int64_t{0}) / 1'000'000),
          omitted->value("actor", ""), omitted->value("summary", ""));
  }
  for (const std::string& warning : result.value("warnings", std::vector<std::string>())) {
    Print("warning: {}\n", warning);
  }
  return end;
}

Status RepoArchive(ApiClient& client, const std::string& name, bool json) {
  const Json result = QUORATE_TRY(RunJob(client, name, "archive", json));
  if (json) {
    PrintJson(result);
  } else if (result.value("lsn", std::uint64_t{0}) == 0) {
    Print("{} is empty\n", name);
  } else {
    Print("the archive has a new base of {}, at its entry {}\n", name, Text(result, "lsn"));
  }
  return Ok();
}

}  // namespace quorate::cli
