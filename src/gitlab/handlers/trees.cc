// The RPCs that list the entries of trees.
#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/common/listing.h"
#include "query/files/tree.h"
#include "query/history/last_commits.h"
#include "query/history/revision.h"

namespace quorate::gitlab {
namespace {

using TreeRequest = gitaly::GetTreeEntriesRequest;
using query::Entry;

constexpr std::size_t kHeldEntriesMax = 1'000'000;

Status Hold(query::Repo& repo, query::GrowingCharge& charge, std::vector<Entry>& entries,
            const Entry& entry) {
  QUORATE_TRY(charge.Add(repo, 2 * sizeof(Entry) + entry.path.size()));
  entries.push_back(entry);
  return entries.size() > kHeldEntriesMax
             ? Error(Code::kResourceExhausted,
                     fmt::format("a page or a sorted list may have at most {} entries",
                                 kHeldEntriesMax))
             : Ok();
}

// `pinned` is the tree of an earlier page, or empty.
Result<ObjectId> TreeToList(query::Repo& repo, const TreeRequest& request,
                            const std::string& pinned) {
  const std::optional<ObjectId> top = QUORATE_TRY(
      query::ResolveAs(repo, pinned.empty() ? request.revision() : pinned, ObjectType::kTree));
  const std::string path = pinned.empty() && request.path() != "." ? request.path() : "";
  const std::optional<Entry> entry =
      top ? QUORATE_TRY(query::FindEntry(repo, *top, path)) : std::nullopt;
  if (entry && entry->is_folder()) {
    return entry->id;
  }
  gitaly::GetTreeEntriesError detail;
  detail.mutable_resolve_tree()->set_revision(request.revision());
  if (entry && entry->is_blob()) {
    return Refusal(StatusCode::kInvalidArgument, "path not treeish", detail);
  }
  return Refusal(
      entry || request.recursive() ? StatusCode::kNotFound : StatusCode::kInvalidArgument,
      "invalid revision or path", detail);
}

Status VisitSorted(query::Repo& repo, const TreeRequest& request, const ObjectId& tree,
                   const query::Visit<Entry>& visit) {
  const auto walk = [&](const query::Visit<Entry>& each) {
    return query::WalkTree(repo, tree, query::CleanPath(request.path()).value_or(""),
                           [&](const Entry& entry) -> Result<bool> {
                             QUORATE_TRY(each(entry));
                             return request.recursive();
                           });
  };
  if (request.sort() == TreeRequest::TREES_FIRST) {
    for (const int rank : {0, 1, 2}) {
      QUORATE_TRY(walk(
          [&](const Entry& entry) { return RankByType(entry) == rank ? visit(entry) : Ok(); }));
    }
    return Ok();
  }
  if (request.sort() != TreeRequest::FILESYSTEM &&
      request.sort() != TreeRequest::TREES_FIRST_FILESYSTEM) {
    return walk(visit);
  }
  std::vector<Entry> all;
  query::GrowingCharge charge;
  QUORATE_TRY(walk([&](const Entry& entry) { return Hold(repo, charge, all, entry); }));
  std::ranges::stable_sort(all, {}, &Entry::path);
  if (request.sort() == TreeRequest::TREES_FIRST_FILESYSTEM) {
    std::ranges::stable_sort(all, {}, RankByType);
  }
  for (const Entry& entry : all) {
    QUORATE_TRY(visit(entry));
  }
  return Ok();
}

// The same for a later page, from the entry on that its token names.
Status ResumeEntries(query::Repo& repo, const TreeRequest& request, const ObjectId& tree,
                     const std::string& first, const query::Visit<Entry>& visit) {
  const auto produce = [&](query::ListWriter& writer) {
    return VisitSorted(repo, request, tree, [&writer](const Entry& entry) {
      const std::string name = AsUtf8(entry.path);
      return writer.Add({name, query::ListedModeAndId(entry.mode, entry.id) +
                                   (name == entry.path ? "" : entry.path)});
    });
  };
  const std::string order =
      fmt::format("{} {}", static_cast<int>(request.sort()), request.recursive());
  return query::ReadListing(
      repo,
      {{"tree entries", tree.ToHex(), request.path(), order}, query::ReadAhead::kAll, produce},
      {{.name = first}}, [&](query::ListItem item) {
        const std::uint32_t mode = query::TakeListedNumber(item.value);
        const ObjectId id = query::TakeListedId(repo, item.value);
        return visit({std::string(item.value.empty() ? item.name : item.value), mode, id});
      });
}

// Follows folders that have nothing but one folder. It parses no more than that one entry.
Result<std::string> FlatPathOf(query::Repo& repo, Entry entry) {
  constexpr int kLevelsMax = 10;
  for (int level = 1; level < kLevelsMax && entry.is_folder(); ++level) {
    objects::SharedObject tree = QUORATE_TRY(repo.Read(entry.id, ObjectType::kTree));
    const git::TreeEntry first = tree.content.empty()
                                     ? git::TreeEntry()
                                     : QUORATE_TRY(git::TakeTreeEntry(repo.format(), tree.content));
    if (!tree.content.empty() || (first.mode & git::kTypeMask) != git::kDirectoryMode) {
      break;
    }
    entry = {query::JoinPath(entry.path, first.name), first.mode, first.id};
  }
  return std::move(entry.path);
}

Status AddEntry(query::Repo& repo, const TreeRequest& request, const Entry& entry,
                Batch<gitaly::GetTreeEntriesResponse>& batch,
                gitaly::GitCommit* last_commit = nullptr) {
  gitaly::TreeEntry& item = *batch->add_entries();
  item.set_oid(entry.id.ToHex());
  item.set_path(entry.path);
  item.set_type(entry.is_folder() ? gitaly::TreeEntry::TREE
                : entry.is_blob() ? gitaly::TreeEntry::BLOB
                                  : gitaly::TreeEntry::COMMIT);
  item.set_mode(static_cast<std::int32_t>(query::CanonicalMode(entry.mode)));
  item.set_commit_oid(AsUtf8(request.revision()));
  if (!request.recursive() && !request.skip_flat_paths()) {
    item.set_flat_path(QUORATE_TRY(FlatPathOf(repo, entry)));
  }
  if (last_commit != nullptr) {
    item.mutable_last_commit()->Swap(last_commit);
    return batch.Added(item);
  }
  return batch.Added(2 * entry.path.size() + item.oid().size() + item.commit_oid().size());
}

Status AddHeldEntries(query::Repo& repo, const TreeRequest& request,
                      const std::vector<Entry>& entries,
                      Batch<gitaly::GetTreeEntriesResponse>& batch) {
  std::vector<ObjectId> last;
  if (request.with_last_commit()) {
    const ObjectId tip =
        QUORATE_TRY(Blamed(query::Require(repo, request.revision(), ObjectType::kCommit),
                           StatusCode::kInvalidArgument));
    last = QUORATE_TRY(query::FindLastCommits(repo, tip, entries));
  }
  CommitFiller filler(repo);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    gitaly::GitCommit commit;
    QUORATE_TRY(last.empty() ? Ok() : filler.Fill(last[i], commit));
    QUORATE_TRY(AddEntry(repo, request, entries[i], batch, last.empty() ? nullptr : &commit));
  }
  return Ok();
}

Status GetTreeEntries(Context& context, const TreeRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision()));
  if (request.path().empty()) {
    gitaly::GetTreeEntriesError detail;
    detail.mutable_path()->set_error_type(gitaly::PathError::ERROR_TYPE_EMPTY_PATH);
    return Refusal(StatusCode::kInvalidArgument, "empty path", detail);
  }
  // An old token is the id of an entry.
  const std::string& token = request.pagination_params().page_token();
  auto members = DecodePageToken(token);
  const std::string after = members ? (*members)["file_name"] : token;
  const ObjectId tree =
      QUORATE_TRY(TreeToList(context.repo(), request, members ? (*members)["tree_oid"] : ""));
  const int limit = LimitOf(request);
  Batch<gitaly::GetTreeEntriesResponse> batch(context);
  batch->mutable_pagination_cursor();
  std::vector<Entry> page;  // The cursor goes first.
  bool begun = after.empty();
  query::GrowingCharge charge;
  const auto add = [&](const Entry& entry) -> Status {
    if (!begun) {
      begun = after == (members ? AsUtf8(entry.path) : entry.id.ToHex());
      return Ok();
    }
    if (limit == std::ssize(page)) {
      batch->mutable_pagination_cursor()->set_next_cursor(
          page.empty()
              ? ""
              : EncodePageToken({{"file_name", page.back().path}, {"tree_oid", tree.ToHex()}}));
      return query::Enough();
    }
    return limit < 0 && !request.with_last_commit()
               ? AddEntry(context.repo(), request, entry, batch)
               : Hold(context.repo(), charge, page, entry);
  };
  QUORATE_TRY(query::UntilEnough(members && !begun
                                     ? ResumeEntries(context.repo(), request, tree, after, add)
                                     : VisitSorted(context.repo(), request, tree, add)));
  QUORATE_TRY(AddHeldEntries(context.repo(), request, page, batch));
  return begun ? batch.Flush() : Error(Code::kInternal, "could not find starting OID: " + after);
}

Status ListFiles(Context& context, const gitaly::ListFilesRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision(), {.empty = true}));
  query::Repo& repo = context.repo();
  const std::string revision =
      request.revision().empty() ? QUORATE_TRY(query::FindDefaultBranch(repo)) : request.revision();
  if (revision.empty()) {
    return Refusal(StatusCode::kFailedPrecondition, "repository does not have a default branch");
  }
  const std::optional<ObjectId> tree =
      QUORATE_TRY(query::ResolveAs(repo, revision, ObjectType::kTree));
  if (!tree) {
    return context.Send(gitaly::ListFilesResponse());
  }
  Batch<gitaly::ListFilesResponse> batch(context);
  QUORATE_TRY(query::WalkTree(repo, *tree, "", [&batch](const Entry& entry) -> Result<bool> {
    if (entry.is_blob()) {
      batch->add_paths(entry.path);
      QUORATE_TRY(batch.Added(entry.path.size()));
    }
    return true;
  }));
  return batch.Flush();
}

// The query is a path: of a file, or of a folder with all that is below it.
Status SearchFilesByName(Context& context, const gitaly::SearchFilesByNameRequest& request) {
  constexpr std::size_t kFilterBytesMax = 1000;
  QUORATE_TRY(CheckSearch(request.query(), request.ref()));
  const RE2 filter(request.filter().size() > kFilterBytesMax ? "" : request.filter(), RE2::Quiet);
  if (!filter.ok() || request.filter().size() > kFilterBytesMax) {
    return Invalid(filter.ok() ? "filter exceeds maximum length"
                               : "filter did not compile: " + filter.error());
  }
  query::Repo& repo = context.repo();
  const std::optional<ObjectId> tree =
      QUORATE_TRY(query::ResolveAs(repo, request.ref(), ObjectType::kTree));
  const std::optional<std::string> path = query::CleanPath(request.query());
  const std::optional<Entry> top =
      tree && path ? QUORATE_TRY(query::FindEntry(repo, *tree, *path)) : std::nullopt;
  Batch<gitaly::SearchFilesByNameResponse> batch(context);
  std::uint64_t matches = 0;
  const auto add = [&](const Entry& entry) -> Result<bool> {
    if (entry.is_folder() || !RE2::PartialMatch(entry.path, filter) ||
        ++matches <= request.offset()) {
      return true;
    }
    batch->add_files(entry.path);
    QUORATE_TRY(batch.Added(entry.path.size()));
    return matches - request.offset() == request.limit() ? Result<bool>(query::Enough()) : true;
  };
  if (top && top->is_folder()) {
    QUORATE_TRY(query::UntilEnough(query::WalkTree(repo, top->id, *path, add)));
  } else if (const Result<bool> added =
                 top && (top->is_submodule() || !request.query().ends_with('/')) ? add(*top) : true;
             !added) {
    QUORATE_TRY(query::UntilEnough(added.error()));
  }
  return matches > request.offset() ? batch.Flush()
                                    : context.Send(gitaly::SearchFilesByNameResponse());
}

}  // namespace

std::vector<Rpc> TreeRpcs() {
  return {
      {"CommitService/GetTreeEntries", Needs::kReadById, Typed<GetTreeEntries>},
      {"CommitService/ListFiles", Needs::kReadById, Typed<ListFiles>},
      {"RepositoryService/SearchFilesByName", Needs::kRead, Typed<SearchFilesByName>},
  };
}

}  // namespace quorate::gitlab
