#include "cli/repo/purge_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/api_path.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

using RepositoryNames = std::vector<std::string>;

void PrintPurged(const Json& result, const std::string& name) {
  const auto objects = result.value("objects", std::uint64_t{0});
  const auto files = result.value("lfs_files", std::uint64_t{0});
  if (objects > 0) {
    Print("removed {}\n", Quantity(objects, "object", "objects"));
  }
  if (files > 0) {
    Print("removed {}\n", Quantity(files, "LFS file", "LFS files"));
  }
  if (objects == 0 && files == 0) {
    Print("{} has no such object. If you did not remove it before, check the id\n", name);
  }
  if (!result.value("remembered", false)) {
    Print(
        "a push can bring it back until the upgrade of the cluster is final. Repeat the command "
        "after that\n");
  }
}

void PrintReached(const Json& result) {
  for (const Json& one : result.value("reached", Json::array())) {
    Print("{} is needed by {}\n", one.value("object", ""),
          fmt::join(one.value("references", std::vector<std::string>()), ", "));
  }
}

void PrintSetAside(const Json& result) {
  for (const Json& one : result.value("set_aside", Json::array())) {
    const auto node = one.value("node", std::uint64_t{0});
    Print("node {} has set aside a former replica in {}, which may have a copy. {}\n", node,
          one.value("path", ""),
          fmt::format(one.value("unchosen", false)
                          ? fmt::runtime("`quorate cluster discard {}` deletes it")
                          : fmt::runtime("The node deletes it when all replicas serve, unless the "
                                         "status then asks for `quorate cluster discard {}`"),
                      node));
  }
  if (const auto others = result.value("other_set_aside", std::uint64_t{0}); others > 0) {
    Print(
        "replicas of other repositories that a recovery has set aside, and that may have a copy: "
        "{}. `quorate cluster status` names them, and `quorate cluster discard` deletes them\n",
        others);
  }
}

void PrintArchivedCopy(const Json& result) {
  const auto archive = result.find("archive");
  if (archive == result.end()) {
    return;
  }
  const Json expires = archive->value("expires_unix", Json());
  Print("the archive may have a copy, which {}. {}\n",
        expires.is_number() ? fmt::format("expires by {} UTC if the cluster runs until then",
                                          TimeText(expires.get<std::int64_t>()))
                            : "never expires, because [backup] keep is not in use",
        archive->value("purged_on_restore", false) ? "A restore repeats this purge"
                                                   : "After a restore, repeat this purge");
  const Json keeps_versions = archive->value("keeps_versions", Json());
  if (!keeps_versions.is_boolean()) {
    Print(
        "could not find out whether the bucket keeps older versions; the server's log has the "
        "reason. If it has versioning or object lock, "
        "the copy stays after its expiry, until a lifecycle rule for noncurrent versions removes "
        "it\n");
  } else if (keeps_versions.get<bool>()) {
    Print(
        "the bucket keeps older versions, so the copy stays after its expiry, until a lifecycle "
        "rule for noncurrent versions removes it. Object lock can delay that\n");
  }
}

void PrintBucketVersions(const Json& result) {
  const Json& bucket = MemberOf(result, "lfs_bucket");
  if (const Json& keeps = MemberOf(bucket, "keeps_versions");
      MemberOf(bucket, "erased") == true && keeps != false) {
    Print(
        "{}, so a deleted LFS file stays there until a lifecycle rule for noncurrent versions "
        "removes it. Object lock can delay that\n",
        keeps.is_null() ? "the LFS bucket may keep older versions"
                        : "the LFS bucket keeps older versions");
  }
}

// Fails unless the purge with this result has erased the objects on all nodes.
Status CheckIsErased(const Json& result) {
  if (!result.value("reached", Json::array()).empty()) {
    return Error(Code::kConflict,
                 "nothing was removed: first delete these references, or move them to a history "
                 "without the objects");
  }
  const auto missed = result.value("missed_nodes", std::vector<std::uint64_t>());
  if (!missed.empty()) {
    return Error(Code::kUnavailable,
                 fmt::format("these nodes may still have the bytes: {}. Repeat the command when "
                             "they are back, and running pushes and repairs have ended. The "
                             "server's log has the reason",
                             fmt::join(missed, ", ")));
  }
  if (MemberOf(MemberOf(result, "lfs_bucket"), "erased") == false) {
    return Error(Code::kUnavailable,
                 "the LFS bucket or a cache may still have the bytes. Repeat the command when the "
                 "bucket and all nodes answer, and no node has set data aside. The server's log "
                 "has the reason");
  }
  return Ok();
}

// Deals with the relatives of a purged repository, one after the other.
class PurgedFamily {
 public:
  PurgedFamily(ApiClient& client, const PurgeArguments& arguments)
      : client_(client),
        arguments_(arguments),
        body_(Json{{"objects", arguments.objects}}.dump()) {}

  // Adds its findings to the `result` of the first purge.
  Status Run(Json& result) {
    for (const std::string& name : result.value("forks", RepositoryNames())) {
      if (arguments_.family ? !Purge(name) : MayHave(name)) {
        keeping_.push_back(name);
      }
    }
    result["forks_with_objects"] = keeping_;
    if (arguments_.family) {
      result["family"] = std::move(results_);
    }
    const auto hidden = result.value("hidden_forks", std::uint64_t{0});
    if (!arguments_.json) {
      PrintKeeping(hidden);
    }
    if (arguments_.family && (!keeping_.empty() || hidden > 0)) {
      return Error(Code::kConflict,
                   fmt::format("{} may still have the objects",
                               Quantity(keeping_.size() + hidden, "related repository",
                                        "related repositories")));
    }
    return Ok();
  }

 private:
  // A repository that does not answer may have them.
  bool MayHave(const std::string& name) {
    const Result<Json> found = Ask(client_, "POST", RepositoryApiPath(name, "purge/check"), body_);
    if (!found && !arguments_.json) {
      Print("{} could not be checked: {}\n", name, found.error().message());
    }
    return !found || !found->value("objects", Json::array()).empty();
  }

  // Returns whether the repository is free of the objects. One that never had them then refuses them, too.
  bool Purge(const std::string& name) {
    if (!arguments_.json) {
      Print("purging {}\n", name);
    }
    const Result<Json> result = RunJob(client_, name, "purge", /*quiet=*/true, body_);
    const Status erased = result ? CheckIsErased(*result) : Status(result.error());
    Json& entry = results_.emplace_back(result ? *result : Json::object());
    entry.erase("forks");  // Each result would repeat the whole family.
    entry["name"] = name;
    if (!erased) {
      entry["error"] = erased.error().message();
    }
    if (!arguments_.json) {
      PrintReached(entry);
      PrintSetAside(Json{{"set_aside", entry.value("set_aside", Json::array())}});
      if (!erased) {
        Print("{} was not purged: {}\n", name, erased.error().message());
      }
    }
    return erased ||
           (!result && result.error().code() == Code::kPermissionDenied && !MayHave(name));
  }

  void PrintKeeping(std::uint64_t hidden) const {
    if (!keeping_.empty()) {
      Print("forks and restored copies that need their own purge: {}{}\n",
            fmt::join(keeping_, ", "), arguments_.family ? "" : ". --family purges them too");
    }
    if (hidden > 0) {
      Print(
          "forks and restored copies that you may not read: {}. Ask an administrator to purge "
          "them\n",
          hidden);
    }
  }

  ApiClient& client_;
  const PurgeArguments& arguments_;
  const std::string body_;
  RepositoryNames keeping_;
  Json results_ = Json::array();
};

}  // namespace

Status RepoPurge(ApiClient& client, const PurgeArguments& arguments) {
  const Json request = {{"objects", arguments.objects}};
  Json result =
      QUORATE_TRY(RunJob(client, arguments.name, "purge", arguments.json, request.dump()));
  const bool is_removed = result.value("reached", Json::array()).empty();
  if (!arguments.json && is_removed) {
    PrintPurged(result, arguments.name);
    PrintSetAside(result);
    PrintBucketVersions(result);
    PrintArchivedCopy(result);
  } else if (!arguments.json) {
    PrintReached(result);
  }
  Status family = is_removed ? PurgedFamily(client, arguments).Run(result) : Ok();
  if (arguments.json) {
    PrintJson(result);
  }
  QUORATE_TRY(CheckIsErased(result));
  return family;
}

Status RepoPurgedList(ApiClient& client, const PurgeArguments& arguments) {
  const Json answer = QUORATE_TRY(Ask(client, "GET", RepositoryApiPath(arguments.name, "purged")));
  if (arguments.json) {
    PrintJson(answer);
    return Ok();
  }
  for (const std::string& id : answer.value("objects", std::vector<std::string>())) {
    Print("{}\n", id);
  }
  return Ok();
}

Status RepoPurgedLift(ApiClient& client, const PurgeArguments& arguments) {
  const Json request = {{"objects", arguments.objects}};
  const Json answer = QUORATE_TRY(
      Ask(client, "POST", RepositoryApiPath(arguments.name, "purged/lift"), request.dump()));
  for (const std::string& id : answer.value("objects", std::vector<std::string>())) {
    Print("{} accepts {} again\n", arguments.name, id);
  }
  return Ok();
}

}  // namespace quorate::cli
