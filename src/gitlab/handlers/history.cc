// The RPCs that walk the history.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "gitlab/handlers/messages.h"
#include "query/browse/pages.h"
#include "query/files/tree.h"
#include "query/history/decorations.h"
#include "query/history/last_commits.h"
#include "query/history/revision.h"
#include "query/history/walk.h"

namespace quorate::gitlab {
namespace {

using Order = query::WalkOptions::Order;

template <class Request>
query::WalkOptions DatesOf(const Request& request) {
  query::WalkOptions options;
  options.since = request.has_after() ? std::optional(request.after().seconds()) : std::nullopt;
  options.until = request.has_before() ? std::optional(request.before().seconds()) : std::nullopt;
  options.first_parent = request.first_parent();
  options.paths.literal = request.global_options().literal_pathspecs();
  return options;
}

std::uint64_t CountOf(std::int64_t number) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(number, 0));
}

std::optional<std::uint64_t> IfPositive(std::int64_t number) {
  return number > 0 ? std::optional(CountOf(number)) : std::nullopt;
}

std::vector<std::string> IfSet(const std::string& text) {
  return text.empty() ? std::vector<std::string>() : std::vector{text};
}

Status Walk(Context& context, const std::vector<std::string>& revisions,
            const query::WalkOptions& options, const query::Visit<query::Walked>& visit) {
  return query::WalkCommits(context.repo(),
                            QUORATE_TRY(query::ParseRevisions(context.repo(), revisions)), options,
                            visit);
}

// The same for a page of ListCommits. A later page begins with the commit that its token names.
Status WalkFromToken(Context& context, const std::vector<std::string>& revisions,
                     const query::WalkOptions& options, const gitaly::PaginationParameter& page,
                     const query::Visit<query::Walked>& visit) {
  query::Repo& repo = context.repo();
  const std::optional<ObjectId> first = ObjectId::FromHex(repo.format(), page.page_token());
  if (!first || page.limit() <= 0) {
    return Walk(context, revisions, options, visit);
  }
  return query::PageCommits(repo, QUORATE_TRY(query::ParseRevisions(repo, revisions)), options,
                            {{.name = first->raw()}, CountOf(page.limit()) + 2}, visit);
}

// The same for a page that `skip` and `count_max` select.
Status WalkFromOffset(Context& context, const std::vector<std::string>& revisions,
                      query::WalkOptions options, const query::Visit<query::Walked>& visit) {
  std::uint64_t left = options.count_max.value_or(0);
  // Authors and totals depend on HEAD, and the reversal applies to the page.
  if (options.skip == 0 || left == 0 || options.author || options.with_totals || options.reverse) {
    return Walk(context, revisions, options, visit);
  }
  const query::ListPageRange page{{.offset = std::exchange(options.skip, 0)}, left};
  options.count_max.reset();
  options.maps_authors = false;
  const query::RevisionSet set = QUORATE_TRY(query::ParseRevisions(context.repo(), revisions));
  return query::UntilEnough(query::PageCommits(context.repo(), set, options, page,
                                               [&](const query::Walked& walked) -> Status {
                                                 QUORATE_TRY(visit(walked));
                                                 return --left == 0 ? query::Enough() : Ok();
                                               }));
}

Result<std::string> OrDefaultBranch(Context& context, const std::string& revision) {
  return revision.empty() ? query::FindDefaultBranch(context.repo()) : revision;
}

template <class Response>
Status SendWalk(Context& context, const std::vector<std::string>& revisions,
                const query::WalkOptions& options) {
  CommitFiller filler(context.repo());
  Batch<Response> batch(context);
  QUORATE_TRY(IgnoringRefusal(
      WalkFromOffset(context, revisions, options, [&](const query::Walked& walked) -> Status {
        gitaly::GitCommit& commit = *batch->add_commits();
        QUORATE_TRY(filler.Fill(walked.id, commit));
        return batch.Added(commit);
      })));
  return batch.Flush();
}

query::WalkOptions OptionsOf(const gitaly::ListCommitsRequest& request) {
  query::WalkOptions options = DatesOf(request);
  options.order = request.order() == gitaly::ListCommitsRequest::TOPO   ? Order::kTopological
                  : request.order() == gitaly::ListCommitsRequest::DATE ? Order::kDate
                                                                        : Order::kDefault;
  options.only_tips = request.disable_walk();
  options.parents_max = IfPositive(request.max_parents());
  options.paths.patterns = ListOf(request.paths());
  options.skip = request.skip();
  options.reverse = request.reverse();
  options.author = request.author().empty() ? std::nullopt : std::optional(request.author());
  options.messages = ListOf(request.commit_message_patterns());
  options.ignore_case = request.ignore_case();
  options.follows_renames = request.follow();
  return options;
}

Status ListCommits(Context& context, const gitaly::ListCommitsRequest& request) {
  QUORATE_TRY(CheckRevisions(request.revisions(), {.pseudo = true}));
  if (request.follow() && (request.paths_size() != 1 || request.reverse() || request.skip() > 0)) {
    return Invalid("follow needs exactly one path, and excludes reverse and skip");
  }
  const query::WalkOptions options = OptionsOf(request);
  const gitaly::PaginationParameter& page = request.pagination_params();
  bool begun = page.page_token().empty();
  int count = 0;
  ObjectId last;
  CommitFiller filler(context.repo(), request.trailers());
  Batch<gitaly::ListCommitsResponse> batch(context);
  QUORATE_TRY(query::UntilEnough(
      WalkFromToken(context, ListOf(request.revisions()), options, page,
                    [&](const query::Walked& walked) -> Status {
                      if (!std::exchange(begun, begun || walked.id.ToHex() == page.page_token())) {
                        return Ok();
                      }
                      if (page.limit() > 0 && count++ == page.limit()) {
                        batch->mutable_pagination_cursor()->set_next_cursor(last.ToHex());
                        return query::Enough();
                      }
                      last = walked.id;
                      gitaly::GitCommit& commit = *batch->add_commits();
                      QUORATE_TRY(filler.Fill(walked.id, commit));
                      return batch.Added(commit);
                    })));
  return batch.Flush();
}

query::WalkOptions OptionsOf(const gitaly::FindCommitsRequest& request) {
  query::WalkOptions options = DatesOf(request);
  options.order =
      request.order() == gitaly::FindCommitsRequest::TOPO ? Order::kTopological : Order::kDefault;
  options.parents_max = request.skip_merges() ? std::optional<std::size_t>(1) : std::nullopt;
  options.paths.patterns = ListOf(request.paths());
  options.skip = CountOf(request.offset());
  options.count_max = request.limit() < 0 ? std::nullopt : std::optional(CountOf(request.limit()));
  options.reverse = request.all();
  options.author = request.author().empty() ? std::nullopt : std::optional(request.author());
  options.messages = IfSet(request.message_regex());
  options.ignore_case = !options.messages.empty();
  options.maps_authors = true;
  options.follows_renames = request.follow() && !request.paths().empty();
  options.with_totals = request.include_shortstat();
  return options;
}

Status FindCommits(Context& context, const gitaly::FindCommitsRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision(), {.empty = true}));
  for (const std::string& path : request.paths()) {
    QUORATE_TRY(CheckSet(path, "path"));
  }
  std::vector<std::string> revisions = IfSet(request.all() ? "--all" : "");
  if (!request.all() || !request.revision().empty()) {
    revisions.push_back(QUORATE_TRY(OrDefaultBranch(context, request.revision())));
  }
  const query::Decorations decorations =
      QUORATE_TRY(query::FindDecorations(context.repo(), ListOf(request.include_referenced_by())));
  CommitFiller filler(context.repo(), request.trailers());
  Batch<gitaly::FindCommitsResponse> batch(context);
  const Status walked = WalkFromOffset(
      context, revisions, OptionsOf(request), [&](const query::Walked& one) -> Status {
        gitaly::GitCommit& commit = *batch->add_commits();
        QUORATE_TRY(filler.Fill(one.id, commit));
        if (const auto names = decorations.find(one.id); names != decorations.end()) {
          commit.mutable_referenced_by()->Add(names->second.begin(), names->second.end());
        }
        if (one.totals) {
          commit.mutable_short_stats()->set_changed_files(
              static_cast<std::int32_t>(one.totals->files));
          commit.mutable_short_stats()->set_additions(static_cast<std::int32_t>(one.totals->added));
          commit.mutable_short_stats()->set_deletions(
              static_cast<std::int32_t>(one.totals->removed));
        }
        return batch.Added(commit);
      });
  if (!walked && query::IsUnknownRevision(walked.error())) {
    return Refusal(StatusCode::kNotFound, "commits not found", gitaly::FindCommitsError());
  }
  return walked ? batch.Flush() : walked;
}

Status FindAllCommits(Context& context, const gitaly::FindAllCommitsRequest& request) {
  using Request = gitaly::FindAllCommitsRequest;
  QUORATE_TRY(CheckRevision(request.revision(), {.empty = true}));
  const query::WalkOptions options{.order = request.order() == Request::TOPO   ? Order::kTopological
                                            : request.order() == Request::DATE ? Order::kDate
                                                                               : Order::kDefault,
                                   .skip = CountOf(request.skip()),
                                   .count_max = IfPositive(request.max_count())};
  return SendWalk<gitaly::FindAllCommitsResponse>(
      context, {request.revision().empty() ? "--branches" : request.revision()}, options);
}

Status CommitsByMessage(Context& context, const gitaly::CommitsByMessageRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision(), {.empty = true}));
  QUORATE_TRY(CheckSet(request.query(), "Query"));
  const query::WalkOptions options{
      .paths = {IfSet(request.path()), request.global_options().literal_pathspecs()},
      .skip = CountOf(request.offset()),
      .count_max = IfPositive(request.limit()),
      .messages = {request.query()},
      .ignore_case = true};
  const std::string revision = QUORATE_TRY(OrDefaultBranch(context, request.revision()));
  return SendWalk<gitaly::CommitsByMessageResponse>(context, {revision}, options);
}

Status CountCommits(Context& context, const gitaly::CountCommitsRequest& request) {
  std::vector<std::string> revisions = ListOf(request.revisions());
  QUORATE_TRY(revisions.empty() ? CheckRevision(request.revision(), {.empty = request.all()})
                                : CheckRevisions(request.revisions(), {.pseudo = true}));
  if (revisions.empty()) {
    revisions = {request.all() ? "--all" : request.revision()};
  }
  query::WalkOptions options = DatesOf(request);
  options.paths.patterns = IfSet(request.path());
  options.count_max = IfPositive(request.max_count());
  gitaly::CountCommitsResponse response;
  QUORATE_TRY(IgnoringRefusal(Walk(context, revisions, options, [&response](const query::Walked&) {
    response.set_count(response.count() + 1);
    return Ok();
  })));
  return context.Send(response);
}

Status CountDivergingCommits(Context& context,
                             const gitaly::CountDivergingCommitsRequest& request) {
  if (request.from().empty() || request.to().empty()) {
    return Invalid("from and to are both required");
  }
  QUORATE_TRY(request.from().starts_with('-') ? CheckRevision(request.from()) : Ok());
  gitaly::CountDivergingCommitsResponse response;
  QUORATE_TRY(Walk(context, {request.from() + "..." + request.to()},
                   {.count_max = IfPositive(request.max_count())},
                   [&response](const query::Walked& walked) {
                     walked.left ? response.set_left_count(response.left_count() + 1)
                                 : response.set_right_count(response.right_count() + 1);
                     return Ok();
                   }));
  return context.Send(response);
}

Status LastCommitForPath(Context& context, const gitaly::LastCommitForPathRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision()));
  const std::string path = request.path().empty() || request.path() == "/" ? "." : request.path();
  if (!query::CleanPath(path)) {
    return Invalid(path.starts_with('/') ? "path is an absolute path" : "path escapes repository");
  }
  const query::WalkOptions options{
      .paths = {{path}, request.literal_pathspec() || request.global_options().literal_pathspecs()},
      .count_max = 1};
  gitaly::LastCommitForPathResponse response;
  const Status walked = Walk(context, {request.revision()}, options, [&](const query::Walked& one) {
    return CommitFiller(context.repo()).Fill(one.id, *response.mutable_commit());
  });
  // An unknown name has no last commit, but a missing object is an error.
  const bool is_name = !ObjectId::FromHex(context.repo().format(), request.revision());
  return walked || (is_name && query::IsUnknownRevision(walked.error())) ? context.Send(response)
                                                                         : walked;
}

// As `git ls-tree`: "folder/" lists a folder, and "folder" names it.
Result<std::vector<query::Entry>> EntriesAt(query::Repo& repo, const ObjectId& tree,
                                            std::string_view path) {
  const std::optional<std::string> clean = query::CleanPath(path == "/" ? "" : path);
  if (!clean) {
    return Error(Code::kInternal, "the path is outside the repository");
  }
  const bool lists = clean->empty() || path.ends_with('/') || path.ends_with("/.");
  const std::optional<query::Entry> entry = QUORATE_TRY(query::FindEntry(repo, tree, *clean));
  if (entry && lists && entry->is_folder()) {
    return query::ListFolder(repo, entry->id, *clean);
  }
  return entry && (!lists || entry->is_submodule()) ? std::vector{*entry}
                                                    : std::vector<query::Entry>();
}

Status ListLastCommitsForTree(Context& context,
                              const gitaly::ListLastCommitsForTreeRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision()));
  if (request.offset() < 0 || request.limit() < 0) {
    return Invalid(request.offset() < 0 ? "offset negative" : "limit negative");
  }
  query::Repo& repo = context.repo();
  const ObjectId commit =
      QUORATE_TRY(query::Require(repo, request.revision(), ObjectType::kCommit));
  const ObjectId tree = QUORATE_TRY(repo.ReadLinks(commit)).tree;
  std::string_view path = request.path();
  if (!request.global_options()
           .literal_pathspecs()) {  // The magic that changes nothing at the top.
    static_cast<void>(git::TakePrefix(path, ":/") || git::TakePrefix(path, "::") ||
                      git::TakePrefix(path, ":"));
  }
  std::vector<query::Entry> entries = QUORATE_TRY(EntriesAt(repo, tree, path));
  std::ranges::stable_sort(entries, {}, RankByType);
  entries.erase(entries.begin(),
                entries.begin() + std::min<std::ptrdiff_t>(request.offset(), std::ssize(entries)));
  entries.resize(std::min<std::size_t>(entries.size(), CountOf(request.limit())));
  const std::vector<ObjectId> last = QUORATE_TRY(query::FindLastCommits(repo, commit, entries));
  CommitFiller filler(repo);
  Batch<gitaly::ListLastCommitsForTreeResponse> batch(context);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    auto& item = *batch->add_commits();
    item.set_path_bytes(entries[i].path);
    QUORATE_TRY(filler.Fill(last[i], *item.mutable_commit()));
    QUORATE_TRY(batch.Added(item));
  }
  return batch.Flush();
}

}  // namespace

std::vector<Rpc> HistoryRpcs() {
  return {
      {"CommitService/CommitsByMessage", Needs::kRead, Typed<CommitsByMessage>},
      {"CommitService/CountCommits", Needs::kRead, Typed<CountCommits>},
      {"CommitService/CountDivergingCommits", Needs::kRead, Typed<CountDivergingCommits>},
      {"CommitService/FindAllCommits", Needs::kRead, Typed<FindAllCommits>},
      {"CommitService/FindCommits", Needs::kRead, Typed<FindCommits>},
      {"CommitService/LastCommitForPath", Needs::kRead, Typed<LastCommitForPath>},
      {"CommitService/ListCommits", Needs::kRead, Typed<ListCommits>},
      {"CommitService/ListLastCommitsForTree", Needs::kRead, Typed<ListLastCommitsForTree>},
  };
}

}  // namespace quorate::gitlab
