// The RPCs that list changed files, or return a diff as Git writes it.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/files/changes.h"
#include "query/files/patch.h"
#include "query/history/revision.h"
#include "query/processes/git_tools.h"

namespace quorate::gitlab {
namespace {

using query::Change;
using query::FileVersion;
using PathsRequest = gitaly::FindChangedPathsRequest;

Status CommitDelta(Context& context, const gitaly::CommitDeltaRequest& request) {
  const query::ChangeOptions options{.paths = {ListOf(request.paths())},
                                     .rename_score = query::kRenameScore};
  Batch<gitaly::CommitDeltaResponse> batch(context);
  for (const Change& whole : QUORATE_TRY(ChangesBetween(context.repo(), request.left_commit_id(),
                                                        request.right_commit_id(), options))) {
    for (const Change& change : query::SplitTypeChange(whole)) {
      gitaly::CommitDelta& item = *batch->add_deltas();
      SetSides(change, item);
      QUORATE_TRY(batch.Added(item));
    }
  }
  return batch.Flush();
}

Status DiffStats(Context& context, const gitaly::DiffStatsRequest& request) {
  query::Repo& repo = context.repo();
  const query::ChangeList changes =
      QUORATE_TRY(ChangesBetween(repo, request.left_commit_id(), request.right_commit_id(),
                                 {.rename_score = query::kRenameScore}));
  query::Attributes attributes = QUORATE_TRY(query::Attributes::OfHead(repo));
  Batch<gitaly::DiffStatsResponse> batch(context);
  for (const Change& change : changes) {
    const query::Patch patch =
        QUORATE_TRY(query::MakePatch(repo, attributes, change, {.with_text = false}));
    gitaly::DiffStats& item = *batch->add_stats();
    item.set_path(change.after.path);
    item.set_old_path(change.kind == Change::Kind::kRenamed ? change.before.path : "");
    item.set_additions(static_cast<std::int32_t>(patch.added));
    item.set_deletions(static_cast<std::int32_t>(patch.removed));
    QUORATE_TRY(batch.Added(item));
  }
  return batch.Flush();
}

Status CommitStats(Context& context, const gitaly::CommitStatsRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision()));
  query::Repo& repo = context.repo();
  const ObjectId commit =
      QUORATE_TRY(query::Require(repo, request.revision(), ObjectType::kCommit));
  const git::CommitLinks links = QUORATE_TRY(repo.ReadLinks(commit));
  const ObjectId before = links.parents.empty()
                              ? repo.empty_tree()
                              : QUORATE_TRY(repo.ReadLinks(links.parents.front())).tree;
  query::Attributes attributes = QUORATE_TRY(query::Attributes::OfHead(repo));
  gitaly::CommitStatsResponse response;
  response.set_oid(commit.ToHex());
  for (const Change& change : QUORATE_TRY(
           query::FindChanges(repo, before, links.tree, {.rename_score = query::kRenameScore}))) {
    const query::Patch patch =
        QUORATE_TRY(query::MakePatch(repo, attributes, change, {.with_text = false}));
    response.set_files(response.files() + 1);
    response.set_additions(response.additions() + static_cast<std::int32_t>(patch.added));
    response.set_deletions(response.deletions() + static_cast<std::int32_t>(patch.removed));
  }
  return context.Send(response);
}

// The trees of one row of a request.
struct Comparison {
  std::optional<ObjectId> commit{};
  std::vector<ObjectId> before{};
  ObjectId after{};
};

Result<ObjectId> ObjectToCompare(query::Repo& repo, const std::string& revision, ObjectType type) {
  QUORATE_TRY(CheckSet(revision, "revision"));
  const std::optional<ObjectId> id =
      QUORATE_TRY(query::Resolve(repo, fmt::format("{}^{{{}}}", revision, git::TypeName(type))));
  return id ? Result<ObjectId>(*id)
            : Refusal(StatusCode::kNotFound,
                      fmt::format("revision can not be found: \"{}\"", revision));
}

Result<Comparison> CompareCommit(query::Repo& repo, const std::string& revision,
                                 const std::vector<std::string>& parents) {
  Comparison comparison{.commit =
                            QUORATE_TRY(ObjectToCompare(repo, revision, ObjectType::kCommit))};
  git::CommitLinks links = QUORATE_TRY(repo.ReadLinks(*comparison.commit));
  comparison.after = links.tree;
  links.parents.resize(parents.empty() ? links.parents.size() : 0);
  for (const std::string& parent : parents) {
    links.parents.push_back(QUORATE_TRY(ObjectToCompare(repo, parent, ObjectType::kCommit)));
  }
  for (const ObjectId& parent : links.parents) {
    comparison.before.push_back(QUORATE_TRY(repo.ReadLinks(parent)).tree);
  }
  comparison.before.resize(std::max<std::size_t>(links.parents.size(), 1), repo.empty_tree());
  return comparison;
}

Result<std::vector<Comparison>> ComparisonsOf(query::Repo& repo, const PathsRequest& request) {
  if (!request.commits().empty() && !request.requests().empty()) {
    return Invalid("cannot specify both commits and requests");
  }
  std::vector<Comparison> all;
  for (const std::string& commit : request.commits()) {
    all.push_back(QUORATE_TRY(CompareCommit(repo, commit, {})));
  }
  for (const auto& row : request.requests()) {
    if (row.has_commit_request()) {
      all.push_back(
          QUORATE_TRY(CompareCommit(repo, row.commit_request().commit_revision(),
                                    ListOf(row.commit_request().parent_commit_revisions()))));
      continue;
    }
    QUORATE_TRY(row.has_tree_request()
                    ? Ok()
                    : Error(Code::kInternal, "unknown FindChangedPathsRequest type"));
    const ObjectId before = QUORATE_TRY(
        ObjectToCompare(repo, row.tree_request().left_tree_revision(), ObjectType::kTree));
    const ObjectId after = QUORATE_TRY(
        ObjectToCompare(repo, row.tree_request().right_tree_revision(), ObjectType::kTree));
    all.push_back({.before = {before}, .after = after});
  }
  return all;
}

std::pair<gitaly::ChangedPaths::Status, PathsRequest::DiffStatus> NumbersOf(Change::Kind kind) {
  switch (kind) {
    case Change::Kind::kAdded:
      return {gitaly::ChangedPaths::ADDED, PathsRequest::DIFF_STATUS_ADDED};
    case Change::Kind::kDeleted:
      return {gitaly::ChangedPaths::DELETED, PathsRequest::DIFF_STATUS_DELETED};
    case Change::Kind::kRenamed:
      return {gitaly::ChangedPaths::RENAMED, PathsRequest::DIFF_STATUS_RENAMED};
    case Change::Kind::kTypeChanged:
      return {gitaly::ChangedPaths::TYPE_CHANGE, PathsRequest::DIFF_STATUS_TYPE_CHANGE};
    case Change::Kind::kModified:
      break;
  }
  return {gitaly::ChangedPaths::MODIFIED, PathsRequest::DIFF_STATUS_MODIFIED};
}

// Against each parent in turn. With ALL_PARENTS only the files that differ from all, each once for every parent.
Result<query::ChangeList> ChangesOf(query::Repo& repo, const PathsRequest& request,
                                    const Comparison& comparison) {
  const bool combines =
      request.merge_commit_diff_mode() == PathsRequest::MERGE_COMMIT_DIFF_MODE_ALL_PARENTS &&
      comparison.before.size() > 1;
  query::ChangeList all;
  std::map<std::string, std::vector<Change>> by_path;
  for (const ObjectId& before : comparison.before) {
    for (Change& change : QUORATE_TRY(query::FindChanges(
             repo, before, comparison.after,
             {.rename_score = request.find_renames() ? kGitLabRenameScore : 0}))) {
      if (request.diff_filters().empty() ||
          std::ranges::count(request.diff_filters(), NumbersOf(change.kind).second) > 0) {
        QUORATE_TRY(all.charge.Add(repo, 2 * (sizeof(Change) + change.after.path.size())));
        (combines ? by_path[change.after.path] : all).push_back(std::move(change));
      }
    }
  }
  for (auto& [path, changes] : by_path) {
    for (std::size_t i = 0; changes.size() == comparison.before.size() && i < changes.size(); ++i) {
      all.push_back(std::move(changes[i]));
      all.back().before.path.clear();
    }
  }
  return all;
}

Status FindChangedPaths(Context& context, const PathsRequest& request) {
  const std::vector<Comparison> comparisons = QUORATE_TRY(ComparisonsOf(context.repo(), request));
  for (const int filter : request.diff_filters()) {
    QUORATE_TRY(filter != PathsRequest::DIFF_STATUS_UNSPECIFIED &&
                        PathsRequest::DiffStatus_IsValid(filter)
                    ? Ok()
                    : Invalid("invalid diff filter requested"));
  }
  const bool names_commits = std::ranges::all_of(
      comparisons, [](const Comparison& one) { return one.commit.has_value(); });
  Batch<gitaly::FindChangedPathsResponse> batch(context);
  for (const Comparison& comparison : comparisons) {
    for (const Change& change : QUORATE_TRY(ChangesOf(context.repo(), request, comparison))) {
      gitaly::ChangedPaths& item = *batch->add_paths();
      item.set_status(NumbersOf(change.kind).first);
      item.set_path(change.after.path);
      item.set_old_path(change.kind == Change::Kind::kRenamed ? change.before.path : "");
      item.set_old_mode(static_cast<std::int32_t>(change.before.mode));
      item.set_new_mode(static_cast<std::int32_t>(change.after.mode));
      item.set_old_blob_id(change.before.id.ToHex());
      item.set_new_blob_id(change.after.id.ToHex());
      item.set_commit_id(names_commits ? comparison.commit->ToHex() : "");
      QUORATE_TRY(batch.Added(item));
    }
  }
  return batch.Flush();
}

Status AddRawChange(query::Repo& repo, const Change& change,
                    gitaly::GetRawChangesResponse::RawChange& item) {
  using Raw = gitaly::GetRawChangesResponse::RawChange;
  static constexpr std::array kOperations = {Raw::ADDED, Raw::DELETED, Raw::MODIFIED, Raw::RENAMED,
                                             Raw::TYPE_CHANGED};
  item.set_operation(
      kOperations.at(std::string_view("ADMRT").find(static_cast<char>(change.kind))));
  item.set_old_mode(static_cast<std::int32_t>(change.before.mode));
  item.set_new_mode(static_cast<std::int32_t>(change.after.mode));
  item.set_old_path_bytes(change.before.mode == 0 ? "" : change.before.path);
  item.set_new_path_bytes(change.after.mode == 0 ? "" : change.after.path);
  if (const FileVersion& shown = change.after.mode == 0 ? change.before : change.after;
      shown.mode != git::kSubmoduleMode) {
    item.set_blob_id(shown.id.ToHex());
    item.set_size(static_cast<std::int64_t>(QUORATE_TRY(repo.ReadInfo(shown.id)).size));
  }
  return Ok();
}

Status GetRawChanges(Context& context, const gitaly::GetRawChangesRequest& request) {
  query::Repo& repo = context.repo();
  const std::string zero = repo.zero().ToHex();
  std::vector<ObjectId> trees;
  for (const std::string& revision : {request.from_revision(), request.to_revision()}) {
    QUORATE_TRY(revision == zero || QUORATE_TRY(query::Resolve(repo, revision))
                    ? Ok()
                    : Invalid(fmt::format("invalid revision: \"{}\"", revision)));
    trees.push_back(revision == zero
                        ? repo.empty_tree()
                        : QUORATE_TRY(query::Require(repo, revision, ObjectType::kTree)));
  }
  if (request.to_revision() == zero) {
    return Ok();
  }
  Batch<gitaly::GetRawChangesResponse> batch(context);
  for (const Change& change : QUORATE_TRY(
           query::FindChanges(repo, trees[0], trees[1], {.rename_score = query::kRenameScore}))) {
    auto& item = *batch->add_raw_changes();
    QUORATE_TRY(AddRawChange(repo, change, item));
    QUORATE_TRY(batch.Added(item));
  }
  return batch.Flush();
}

Status RawDiff(Context& context, const gitaly::RawDiffRequest& request) {
  QUORATE_TRY(CheckSides(request.left_commit_id(), request.right_commit_id()));
  gitaly::RawDiffResponse response;
  return query::WriteDiff(context.repo(), request.left_commit_id(), request.right_commit_id(),
                          DataSink(context, response));
}

Status RawPatch(Context& context, const gitaly::RawPatchRequest& request) {
  QUORATE_TRY(CheckSides(request.left_commit_id(), request.right_commit_id()));
  const query::RevisionSet set = QUORATE_TRY(query::ParseRevisions(
      context.repo(), {request.left_commit_id() + ".." + request.right_commit_id()}));
  gitaly::RawPatchResponse response;
  return query::WriteMailbox(context.repo(), set, "GitLab", DataSink(context, response));
}

Status GetPatchID(Context& context, const gitaly::GetPatchIDRequest& request) {
  QUORATE_TRY(CheckSides(request.old_revision(), request.new_revision()));
  gitaly::GetPatchIDResponse response;
  const auto find = request.whole_diff_hash() ? query::HashWholeDiff : query::FindPatchId;
  response.set_patch_id(QUORATE_TRY(find(context.repo(), request.old_revision(),
                                         request.new_revision(), !request.context_free())));
  return response.patch_id().empty() ? Refusal(StatusCode::kFailedPrecondition,
                                               "no difference between old and new revision")
                                     : context.Send(response);
}

}  // namespace

std::vector<Rpc> DiffRpcs() {
  return {
      {"CommitService/CommitStats", Needs::kRead, Typed<CommitStats>},
      {"DiffService/CommitDelta", Needs::kRead, Typed<CommitDelta>},
      {"DiffService/DiffStats", Needs::kRead, Typed<DiffStats>},
      {"DiffService/FindChangedPaths", Needs::kRead, Typed<FindChangedPaths>},
      {"DiffService/GetPatchID", Needs::kRead, Typed<GetPatchID>},
      {"DiffService/RawDiff", Needs::kRead, Typed<RawDiff>},
      {"DiffService/RawPatch", Needs::kRead, Typed<RawPatch>},
      {"RepositoryService/GetRawChanges", Needs::kRead, Typed<GetRawChanges>},
  };
}

}  // namespace quorate::gitlab
