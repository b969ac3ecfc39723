#include "hooks/push_event.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <cstdint>
#include <ctime>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "hooks/new_commits.h"

namespace quorate::hooks {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t kCommitsMax = 20;

std::optional<git::ObjectId> IdOf(const std::optional<txn::RefValue>& value) {
  return value && value->symref.empty() ? std::optional(value->id) : std::nullopt;
}

// Git accepts any date. Receivers parse a year of four digits, and gmtime() fails far beyond.
std::string TimestampOf(std::uint64_t seconds) {
  constexpr std::uint64_t kYear9999 = 253'370'764'800;
  const auto shown = static_cast<std::time_t>(seconds < kYear9999 ? seconds : 0);
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(shown));
}

Json CommitJson(const CommitSummary& commit, const std::string& page) {
  return {{"id", commit.id.ToHex()},
          {"message", commit.message},
          {"timestamp", TimestampOf(static_cast<std::uint64_t>(commit.date_unix))},
          {"url", page},
          {"author", {{"name", commit.author_name}, {"email", commit.author_email}}},
          {"added", commit.added},
          {"modified", commit.modified},
          {"removed", commit.removed}};
}

}  // namespace

Result<std::string> RenderPushEvent(cluster::Repository& repository, const std::string& url,
                                    const txn::CommittedChange& change,
                                    const txn::CommittedChange::Move& move) {
  const std::string zero(git::ObjectId::Zero(repository.format()).ToHex());
  const std::optional<git::ObjectId> before = IdOf(move.before);
  const std::optional<git::ObjectId> after = IdOf(move.after);
  const std::string page = url + "/" + repository.name();
  const txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  const auto info = QUORATE_TRY(snapshot.FindRepository(repository.id()));
  std::string branch = info ? info->head.symref : "";
  if (constexpr std::string_view kBranches = "refs/heads/"; branch.starts_with(kBranches)) {
    branch.erase(0, kBranches.size());
  }
  std::vector<CommitSummary> commits;
  if (after) {
    std::optional<git::ObjectId> known = before;
    if (!known && info) {  // A new branch: what the default branch has is not new.
      known = IdOf(QUORATE_TRY(snapshot.FindRef(repository.id(), info->head.symref)));
    }
    commits = QUORATE_TRY(FindNewCommits(repository.objects(), *after,
                                         known == after ? std::nullopt : known, kCommitsMax));
  }
  Json list = Json::array();
  for (const CommitSummary& commit : commits) {
    list.push_back(CommitJson(commit, page));
  }
  const std::string name = repository.name().substr(repository.name().rfind('/') + 1);
  const Json event = {{"ref", move.name},
                      {"before", before ? before->ToHex() : zero},
                      {"after", after ? after->ToHex() : zero},
                      {"created", !before.has_value()},
                      {"deleted", !after.has_value()},
                      {"repository",
                       {{"name", name},
                        {"full_name", repository.name()},
                        {"html_url", page},
                        {"clone_url", page + ".git"},
                        {"default_branch", branch}}},
                      {"pusher", {{"name", change.actor}}},
                      {"head_commit", list.empty() ? Json() : list.back()},
                      {"commits", std::move(list)},
                      {"transaction", HexEncode(change.transaction_id)},
                      {"lsn", change.lsn.value}};
  return event.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace quorate::hooks
