#include "hooks/push_event.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ctime>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/percent.h"

namespace quorate::hooks {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::string_view kBranches = "refs/heads/";

// Git accepts any date. Receivers parse a year of four digits, and gmtime() fails far beyond.
std::string TimestampOf(std::uint64_t seconds) {
  constexpr std::uint64_t kYear9999 = 253'370'764'800;
  const auto shown = static_cast<std::time_t>(seconds < kYear9999 ? seconds : 0);
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(shown));
}

Json PersonJson(const CommitSummary::Person& person) {
  return {{"name", person.name}, {"email", person.email}};
}

std::string CommitUrl(const std::string& page, const git::ObjectId& id) {
  return fmt::format("{}.git/-/commit?rev={}", page, id.ToHex());
}

// A new reference is compared with the default branch, if it has commits of its own.
std::string CompareUrl(const std::string& page, const PushedRef& push, const NewCommits& found) {
  if (!push.after || (!found.head && !found.truncated)) {  // It names no commit.
    return page;
  }
  const std::string compare = fmt::format("{}.git/-/compare?rev={}", page, push.after->ToHex());
  if (push.before) {
    return fmt::format("{}&base={}&direct=true", compare, push.before->ToHex());
  }
  if (push.default_tip && push.ref != push.default_branch && !found.commits.empty()) {
    return fmt::format("{}&base={}", compare, push.default_tip->ToHex());
  }
  return CommitUrl(page, *push.after);
}

Json CommitJson(const CommitSummary& commit, const std::string& page) {
  return {{"id", commit.id.ToHex()},
          {"tree_id", commit.tree.ToHex()},
          {"distinct", commit.distinct},
          {"message", commit.message},
          {"timestamp", TimestampOf(commit.date_unix)},
          {"url", CommitUrl(page, commit.id)},
          {"author", PersonJson(commit.author)},
          {"committer", PersonJson(commit.committer)},
          {"added", commit.added},
          {"modified", commit.modified},
          {"removed", commit.removed}};
}

// Typed clients require all these members of an account. Quorate's accounts have neither numbers nor pages, so the id
// is a hash that fits a signed 32-bit integer, and the links lead to the server.
Json AccountJson(const std::string& login, std::string_view type, const std::string& server_url) {
  const std::uint32_t id = ReadBigEndian32(Sha256(login).view()) >> 1U;
  Json account = {{"login", login}, {"name", login},       {"id", id},         {"node_id", login},
                  {"type", type},   {"site_admin", false}, {"gravatar_id", ""}};
  for (const char* link : {"url", "html_url", "avatar_url", "followers_url", "following_url",
                           "gists_url", "starred_url", "subscriptions_url", "organizations_url",
                           "repos_url", "events_url", "received_events_url"}) {
    account[link] = server_url + "/";
  }
  return account;
}

Json RepositoryJson(const PushedRef& push, const std::string& page) {
  const std::size_t slash = push.repository.rfind('/');
  const std::string owner = slash == std::string::npos ? "" : push.repository.substr(0, slash);
  const bool is_branch = push.default_branch.starts_with(kBranches);
  return {{"id", push.repository_id},
          {"name", push.repository.substr(slash + 1)},
          {"full_name", push.repository},
          {"owner", AccountJson(owner, "Organization", push.server_url)},
          {"url", page},
          {"html_url", page},
          {"clone_url", page + ".git"},
          {"default_branch", push.default_branch.substr(is_branch ? kBranches.size() : 0)}};
}

NewCommits CommitsOf(const PushedRef& push, const FindObject& find, const EventLimits& limits) {
  if (!push.after) {
    return {};
  }
  const bool is_default = push.ref == push.default_branch;
  return FindNewCommits({.before = push.before,
                         .after = *push.after,
                         .default_tip = is_default ? std::nullopt : push.default_tip},
                        find, limits);
}

}  // namespace

std::string RenderPushEvent(const PushedRef& push, const FindObject& find,
                            const EventLimits& limits) {
  const git::ObjectId zero = git::ObjectId::Zero(push.format);
  const std::string page = push.server_url + "/" + PercentEncode(push.repository, "/");
  const NewCommits found = CommitsOf(push, find, limits);
  Json commits = Json::array();
  for (const CommitSummary& commit : found.commits) {
    commits.push_back(CommitJson(commit, page));
  }
  // Git moves a tag only by force.
  const bool tag_moved =
      push.ref.starts_with("refs/tags/") && push.before && push.after && push.before != push.after;
  const bool on_default = !push.before && found.head && found.commits.empty() && push.default_tip;
  const std::string user = push.actor.substr(0, push.actor.find('/'));
  const Json event = {{"ref", push.ref},
                      {"before", push.before.value_or(zero).ToHex()},
                      {"after", push.after.value_or(zero).ToHex()},
                      {"created", !push.before.has_value()},
                      {"deleted", !push.after.has_value()},
                      {"forced", tag_moved || found.rewritten},
                      {"base_ref", on_default ? Json(push.default_branch) : Json()},
                      {"compare", CompareUrl(page, push, found)},
                      {"repository", RepositoryJson(push, page)},
                      {"pusher", PersonJson({.name = push.actor, .email = ""})},
                      {"sender", AccountJson(user, "User", push.server_url)},
                      {"head_commit", found.head ? CommitJson(*found.head, page) : Json()},
                      {"commits", std::move(commits)},
                      {"truncated", found.truncated},
                      {"transaction", HexEncode(push.transaction)},
                      {"lsn", push.lsn.value}};
  return event.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace quorate::hooks
