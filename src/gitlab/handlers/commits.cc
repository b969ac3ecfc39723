// The RPCs about single commits, and about their relations.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "gitlab/signer.h"
#include "query/common/listing.h"
#include "query/history/ancestry.h"
#include "query/history/object_lists.h"
#include "query/history/revision.h"

namespace quorate::gitlab {
namespace {

Result<std::optional<ObjectId>> CommitNamed(Context& context, std::string_view revision) {
  return query::ResolveAs(context.repo(), revision, ObjectType::kCommit);
}

Status FindCommit(Context& context, const gitaly::FindCommitRequest& request) {
  QUORATE_TRY(CheckRevision(request.revision()));
  gitaly::FindCommitResponse response;
  if (const std::optional<ObjectId> id = QUORATE_TRY(CommitNamed(context, request.revision()))) {
    QUORATE_TRY(
        CommitFiller(context.repo(), request.trailers()).Fill(*id, *response.mutable_commit()));
  }
  return context.Send(response);
}

Status ListCommitsByOid(Context& context, const gitaly::ListCommitsByOidRequest& request) {
  CommitFiller filler(context.repo());
  Batch<gitaly::ListCommitsByOidResponse> batch(context);
  for (const std::string& name : request.oid()) {
    if (const std::optional<ObjectId> id = QUORATE_TRY(CommitNamed(context, name))) {
      gitaly::GitCommit& commit = *batch->add_commits();
      QUORATE_TRY(filler.Fill(*id, commit));
      QUORATE_TRY(batch.Added(commit));
    }
  }
  return batch.Flush();
}

Status ListCommitsByRefName(Context& context, const gitaly::ListCommitsByRefNameRequest& request) {
  CommitFiller filler(context.repo());
  Batch<gitaly::ListCommitsByRefNameResponse> batch(context);
  for (const std::string& name : request.ref_names()) {
    if (const std::optional<ObjectId> id = QUORATE_TRY(CommitNamed(context, name))) {
      auto& item = *batch->add_commit_refs();
      item.set_ref_name(name);
      QUORATE_TRY(filler.Fill(*id, *item.mutable_commit()));
      QUORATE_TRY(batch.Added(item));
    }
  }
  return batch.Flush();
}

// In the order of their ids, so that every node continues a page alike.
Status VisitAllCommits(query::Repo& repo, const query::Visit<ObjectId>& visit) {
  std::vector<ObjectId> ids;
  query::GrowingCharge charge;
  QUORATE_TRY(
      query::ForEachObject(repo, ObjectType::kCommit, [&](const ObjectId& id, std::uint64_t) {
        ids.push_back(id);
        return charge.Add(repo, 2 * sizeof(id));
      }));
  std::sort(ids.begin(), ids.end());
  for (const ObjectId& id : ids) {
    QUORATE_TRY(visit(id));
  }
  return Ok();
}

// The same for a later page. It may leave out the commits before `first`.
Status ResumeAllCommits(query::Repo& repo, const ObjectId& first,
                        const query::Visit<ObjectId>& visit) {
  const std::optional<std::string> snapshot = QUORATE_TRY(repo.host().SnapshotKey());
  if (!snapshot) {
    return VisitAllCommits(repo, visit);
  }
  const auto produce = [&repo](query::ListWriter& writer) {
    return VisitAllCommits(
        repo, [&writer](const ObjectId& id) { return writer.Add({.name = id.raw()}); });
  };
  return query::ReadListing(
      repo, {{"all commits", *snapshot}, query::ReadAhead::kAll, produce}, {{.name = first.raw()}},
      [&](query::ListItem item) { return visit(query::TakeListedId(repo, item.name)); });
}

Status ListAllCommits(Context& context, const gitaly::ListAllCommitsRequest& request) {
  query::Repo& repo = context.repo();
  const gitaly::PaginationParameter& page = request.pagination_params();
  const std::optional<ObjectId> after = ObjectId::FromHex(repo.format(), page.page_token());
  bool begun = page.page_token().empty();
  int count = 0;
  CommitFiller filler(repo);
  Batch<gitaly::ListAllCommitsResponse> batch(context);
  const auto add = [&](const ObjectId& id) -> Status {
    if (!std::exchange(begun, begun || id == after)) {
      return Ok();
    }
    gitaly::GitCommit& commit = *batch->add_commits();
    QUORATE_TRY(filler.Fill(id, commit));
    QUORATE_TRY(batch.Added(commit));
    return ++count == page.limit() ? query::Enough() : Ok();
  };
  QUORATE_TRY(
      query::UntilEnough(after ? ResumeAllCommits(repo, *after, add) : VisitAllCommits(repo, add)));
  return batch.Flush();
}

Status GetCommitMessages(Context& context, const gitaly::GetCommitMessagesRequest& request) {
  for (const std::string& name : request.commit_ids()) {
    const ObjectId id = QUORATE_TRY(query::Require(context.repo(), name, ObjectType::kCommit));
    const query::CommitText commit = QUORATE_TRY(query::ReadCommit(context.repo(), id, nullptr));
    gitaly::GetCommitMessagesResponse response;
    response.set_commit_id(name);
    QUORATE_TRY(SendWithText(context, response, &gitaly::GetCommitMessagesResponse::mutable_message,
                             commit.message));
  }
  return Ok();
}

Status SendSignature(Context& context, const query::CommitText& commit) {
  const query::Signed parts = query::SplitSignedCommit(commit.object.content);
  if (parts.signature.empty()) {
    return Ok();
  }
  gitaly::GetCommitSignaturesResponse response;
  response.set_commit_id(commit.id.ToHex());
  response.set_signature(parts.signature);
  const bool is_own = QUORATE_TRY(IsOwnSignature(
      context.worker(), context.request().backend.options, parts.signature, parts.text));
  response.set_signer(is_own ? gitaly::GetCommitSignaturesResponse::SIGNER_SYSTEM
                             : gitaly::GetCommitSignaturesResponse::SIGNER_USER);
  SetPerson(commit.author.value_or(query::Person()), *response.mutable_author());
  SetPerson(commit.committer.value_or(query::Person()), *response.mutable_committer());
  return SendWithText(context, response, &gitaly::GetCommitSignaturesResponse::mutable_signed_text,
                      parts.text);
}

Status GetCommitSignatures(Context& context, const gitaly::GetCommitSignaturesRequest& request) {
  for (const std::string& name : request.commit_ids()) {
    QUORATE_TRY(ParseId(context.repo().format(), name));
  }
  for (const std::string& name : request.commit_ids()) {
    if (const std::optional<ObjectId> id = QUORATE_TRY(CommitNamed(context, name))) {
      QUORATE_TRY(
          SendSignature(context, QUORATE_TRY(query::ReadCommit(context.repo(), *id, nullptr))));
    }
  }
  return request.commit_ids().empty() ? Invalid("empty CommitIds") : Ok();
}

Status FilterShasWithSignatures(Context& context,
                                const gitaly::FilterShasWithSignaturesRequest& first) {
  gitaly::FilterShasWithSignaturesRequest request = first;
  do {
    gitaly::FilterShasWithSignaturesResponse response;
    for (const std::string& name : request.shas()) {
      const std::optional<ObjectId> id = QUORATE_TRY(CommitNamed(context, name));
      if (id && QUORATE_TRY(query::ReadCommit(context.repo(), *id, nullptr)).signature !=
                    query::SignatureKind::kNone) {
        response.add_shas(name);
      }
    }
    QUORATE_TRY(context.Send(response));
  } while (QUORATE_TRY(context.Receive(request)));
  return Ok();
}

Status CheckObjectsExist(Context& context, const gitaly::CheckObjectsExistRequest& first) {
  gitaly::CheckObjectsExistRequest request = first;
  Batch<gitaly::CheckObjectsExistResponse> batch(context);
  do {
    for (const std::string& revision : request.revisions()) {
      QUORATE_TRY(CheckRevision(revision, {.path = true}));
      auto& item = *batch->add_revisions();
      item.set_name(revision);
      item.set_exists(QUORATE_TRY(query::Resolve(context.repo(), revision)).has_value());
      QUORATE_TRY(batch.Added(item));
    }
  } while (QUORATE_TRY(context.Receive(request)));
  return batch.Flush();
}

Status CommitIsAncestor(Context& context, const gitaly::CommitIsAncestorRequest& request) {
  QUORATE_TRY(CheckSet(request.ancestor_id(), "ancestor sha"));
  QUORATE_TRY(CheckSet(request.child_id(), "child sha"));
  const std::optional<ObjectId> ancestor = QUORATE_TRY(CommitNamed(context, request.ancestor_id()));
  const std::optional<ObjectId> child = QUORATE_TRY(CommitNamed(context, request.child_id()));
  gitaly::CommitIsAncestorResponse response;
  response.set_value(ancestor && child &&
                     QUORATE_TRY(query::IsAncestor(context.repo(), *ancestor, *child)));
  return context.Send(response);
}

Status FindMergeBase(Context& context, const gitaly::FindMergeBaseRequest& request) {
  if (request.revisions_size() < 2) {
    return Invalid("at least 2 revisions are required");
  }
  gitaly::FindMergeBaseResponse response;
  std::vector<ObjectId> commits;
  for (const std::string& revision : request.revisions()) {
    const std::optional<ObjectId> id = QUORATE_TRY(CommitNamed(context, revision));
    if (!id) {
      return context.Send(response);
    }
    commits.push_back(*id);
  }
  const std::vector<ObjectId> others(commits.begin() + 1, commits.end());
  const std::vector<ObjectId> bases =
      QUORATE_TRY(query::FindMergeBases(context.repo(), commits.front(), others));
  response.set_base(bases.empty() ? "" : bases.front().ToHex());
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> CommitRpcs() {
  return {
      {"CommitService/CheckObjectsExist", Needs::kRead, Typed<CheckObjectsExist>},
      {"CommitService/CommitIsAncestor", Needs::kRead, Typed<CommitIsAncestor>},
      {"CommitService/FilterShasWithSignatures", Needs::kReadById, Typed<FilterShasWithSignatures>},
      {"CommitService/FindCommit", Needs::kReadById, Typed<FindCommit>},
      {"CommitService/GetCommitMessages", Needs::kReadById, Typed<GetCommitMessages>},
      {"CommitService/GetCommitSignatures", Needs::kReadById, Typed<GetCommitSignatures>},
      {"CommitService/ListAllCommits", Needs::kRead, Typed<ListAllCommits>},
      {"CommitService/ListCommitsByOid", Needs::kReadById, Typed<ListCommitsByOid>},
      {"CommitService/ListCommitsByRefName", Needs::kRead, Typed<ListCommitsByRefName>},
      {"RepositoryService/FindMergeBase", Needs::kRead, Typed<FindMergeBase>},
  };
}

}  // namespace quorate::gitlab
