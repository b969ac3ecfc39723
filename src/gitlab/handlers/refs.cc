// The RPCs that list references and branches.
#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/checksum.h"
#include "gitlab/handlers/messages.h"
#include "query/history/ref_list.h"
#include "query/history/revision.h"

namespace quorate::gitlab {
namespace {

using query::Ref;
using SortKey = query::RefOrder::Key;

Status CheckExcluded(const google::protobuf::RepeatedPtrField<std::string>& patterns,
                     std::string_view prefix) {
  for (const std::string& pattern : patterns) {
    if (!pattern.starts_with(prefix) || pattern.contains('\0')) {
      return Invalid(
          fmt::format("an exclude pattern must start with \"{}\", and have no NUL", prefix));
    }
  }
  return Ok();
}

// An id need not exist.
Result<ObjectId> PointedAt(query::Repo& repo, const std::string& revision) {
  std::optional<ObjectId> id = ObjectId::FromHex(repo.format(), revision);
  id = id ? id : QUORATE_TRY(query::Resolve(repo, revision));
  return id ? Result<ObjectId>(*id) : query::UnknownRevision(revision);
}

Result<query::RefQuery> QueryOf(query::Repo& repo, const gitaly::ListRefsRequest& request) {
  static constexpr std::array kKeys = {SortKey::kName, SortKey::kCreatorDate, SortKey::kAuthorDate,
                                       SortKey::kCommitterDate};
  QUORATE_TRY(request.patterns().empty() ? Invalid("patterns must have at least one entry")
                                         : CheckExcluded(request.exclude_patterns(), "refs/"));
  query::RefQuery query{
      .patterns = ListOf(request.patterns()),
      .excluded = ListOf(request.exclude_patterns()),
      .ignore_case = request.ignore_case(),
      .order = QUORATE_TRY(OrderOf(kKeys, request.sort_by().key(), request.sort_by().direction()))};
  for (const std::string& revision : request.pointing_at_oids()) {
    query.points_at.push_back(QUORATE_TRY(PointedAt(repo, revision)));
  }
  auto members = DecodePageToken(request.pagination_params().page_token());
  query.after = members && !(*members)["ref_name"].empty()
                    ? (*members)["ref_name"]
                    : request.pagination_params().page_token();
  return query;
}

Status ListRefs(Context& context, const gitaly::ListRefsRequest& request) {
  query::Repo& repo = context.repo();
  const query::RefQuery query = QUORATE_TRY(QueryOf(repo, request));
  std::optional<Ref> head =
      request.head() ? QUORATE_TRY(repo.host().FindRef("HEAD")) : std::nullopt;
  Batch<gitaly::ListRefsResponse> batch(context);
  std::string last;
  const auto add = [&](const Ref& ref) {
    auto& item = *batch->add_references();
    item.set_name(last = ref.name);
    item.set_target(ref.id.ToHex());
    item.set_peeled_target(request.peel_tags() && ref.peeled ? ref.peeled->ToHex() : "");
    return batch.Added(item);
  };
  const bool has_more =
      QUORATE_TRY(ListPage(repo, query, LimitOf(request), [&](const Ref& ref) -> Status {
        QUORATE_TRY(head ? add(*std::exchange(head, std::nullopt)) : Ok());
        return add(ref);
      }));
  if (has_more) {
    batch->mutable_pagination_cursor()->set_next_cursor(EncodePageToken({{"ref_name", last}}));
  }
  return batch.Flush();
}

Status AddBranch(CommitFiller& filler, query::Repo& repo, const Ref& ref, gitaly::GitCommit& out) {
  const std::optional<ObjectId> commit = QUORATE_TRY(repo.Peel(ref.id, ObjectType::kCommit));
  return commit ? filler.Fill(*commit, out) : query::UnknownRevision(ref.name + "^{commit}");
}

// Unlike other RPCs it shows what `git for-each-ref` shows: no mailmap, no encoding, and the first paragraph as the subject.
Status SetBranchCommit(query::Repo& repo, const ObjectId& id, gitaly::GitCommit& out) {
  const query::CommitText commit = QUORATE_TRY(query::ReadCommit(repo, id, nullptr));
  SetCommit(commit, out);
  out.set_subject(query::SubjectOf(commit.message.substr(0, grpc::kMessageBytesMax / 4)));
  out.set_body_size(std::ssize(out.body()));
  out.clear_encoding();
  out.set_signature_type(
      SignatureTypeOf(query::KindOfSignature(query::SplitSignedTag(commit.message).signature)));
  return Ok();
}

Status FindLocalBranches(Context& context, const gitaly::FindLocalBranchesRequest& request) {
  using Request = gitaly::FindLocalBranchesRequest;
  QUORATE_TRY(CheckExcluded(request.exclude_patterns(), "refs/heads/"));
  const query::RefQuery query{
      .patterns = {"refs/heads/"},
      .excluded = ListOf(request.exclude_patterns()),
      .order = {request.sort_by() == Request::NAME ? SortKey::kName : SortKey::kCommitterDate,
                request.sort_by() == Request::UPDATED_DESC},
      .after = request.pagination_params().page_token()};
  Batch<gitaly::FindLocalBranchesResponse> batch(context);
  QUORATE_TRY(ListPage(context.repo(), query, LimitOf(request), [&](const Ref& ref) -> Status {
    gitaly::Branch& item = *batch->add_local_branches();
    item.set_name(ref.name);
    QUORATE_TRY(SetBranchCommit(context.repo(), ref.id, *item.mutable_target_commit()));
    return batch.Added(item);
  }));
  return batch.Flush();
}

Status FindAllBranches(Context& context, const gitaly::FindAllBranchesRequest& request) {
  query::Repo& repo = context.repo();
  query::RefQuery query{.patterns = {"refs/heads/", "refs/remotes/"}};
  if (request.merged_only()) {
    query.merged_into = QUORATE_TRY(
        query::Require(repo, QUORATE_TRY(query::FindDefaultBranch(repo)), ObjectType::kCommit));
    query.patterns =
        request.merged_branches().empty() ? query.patterns : ListOf(request.merged_branches());
  }
  CommitFiller filler(repo);
  Batch<gitaly::FindAllBranchesResponse> batch(context);
  QUORATE_TRY(query::ListRefs(repo, query, [&](const Ref& ref) -> Status {
    auto& item = *batch->add_branches();
    item.set_name(ref.name);
    QUORATE_TRY(AddBranch(filler, repo, ref, *item.mutable_target()));
    return batch.Added(item);
  }));
  return batch.Flush();
}

Status FindAllRemoteBranches(Context& context,
                             const gitaly::FindAllRemoteBranchesRequest& request) {
  QUORATE_TRY(CheckSet(request.remote_name(), "RemoteName"));
  CommitFiller filler(context.repo());
  Batch<gitaly::FindAllRemoteBranchesResponse> batch(context);
  QUORATE_TRY(query::ListRefs(
      context.repo(), {.patterns = {"refs/remotes/" + request.remote_name()}},
      [&](const Ref& ref) -> Status {
        gitaly::Branch& item = *batch->add_branches();
        item.set_name(ref.name);
        QUORATE_TRY(AddBranch(filler, context.repo(), ref, *item.mutable_target_commit()));
        return batch.Added(item);
      }));
  return batch.Flush();
}

Result<std::optional<Ref>> FirstMatch(query::Repo& repo, const std::string& pattern) {
  std::optional<Ref> first;
  QUORATE_TRY(query::UntilEnough(
      query::ListRefs(repo, {.patterns = {pattern}}, [&first](const Ref& ref) -> Status {
        first = ref;
        return query::Enough();
      })));
  return first;
}

Status FindBranch(Context& context, const gitaly::FindBranchRequest& request) {
  QUORATE_TRY(CheckSet(request.name(), "Branch name"));
  const std::string full = "refs/heads/" + request.name();
  gitaly::FindBranchResponse response;
  if (const std::optional<Ref> ref = QUORATE_TRY(FirstMatch(context.repo(), full))) {
    QUORATE_TRY(ref->name == full
                    ? Ok()
                    : Invalid("target reference is ambiguous: it conflicts with " + ref->name));
    response.mutable_branch()->set_name(request.name());
    QUORATE_TRY(CommitFiller(context.repo())
                    .Fill(ref->id, *response.mutable_branch()->mutable_target_commit()));
  }
  return context.Send(response);
}

Status HasLocalBranches(Context& context, const gitaly::HasLocalBranchesRequest& /*request*/) {
  gitaly::HasLocalBranchesResponse response;
  response.set_value(QUORATE_TRY(FirstMatch(context.repo(), "refs/heads/")).has_value());
  return context.Send(response);
}

Status FindDefaultBranchName(Context& context,
                             const gitaly::FindDefaultBranchNameRequest& request) {
  gitaly::FindDefaultBranchNameResponse response;
  response.set_name(QUORATE_TRY(request.head_only() ? context.repo().host().HeadTarget()
                                                    : query::FindDefaultBranch(context.repo())));
  return context.Send(response);
}

Status RefExists(Context& context, const gitaly::RefExistsRequest& request) {
  QUORATE_TRY(request.ref().starts_with("refs/") ? Ok() : Invalid("invalid refname"));
  const std::optional<query::Ref> ref = QUORATE_TRY(context.repo().host().FindRef(request.ref()));
  if (ref && context.request().read.with_store && !QUORATE_TRY(context.repo().FindInfo(ref->id))) {
    gitaly::RefExistsError detail;
    detail.mutable_unresolvable_reference()->set_reference_name(request.ref());
    detail.mutable_unresolvable_reference()->set_oid(ref->id.ToHex());
    return Refusal(StatusCode::kFailedPrecondition,
                   "the reference points to the missing object " + ref->id.ToHex(), detail);
  }
  gitaly::RefExistsResponse response;
  response.set_value(ref.has_value());
  return context.Send(response);
}

Status FindRefsByOID(Context& context, const gitaly::FindRefsByOIDRequest& request) {
  QUORATE_TRY(CheckSet(request.oid(), "Oid"));
  const ObjectId id =
      QUORATE_TRY(Blamed(PointedAt(context.repo(), request.oid()), StatusCode::kInvalidArgument));
  const std::optional<query::RefOrder> order = request.sort_field().empty()
                                                   ? query::RefOrder()
                                                   : query::RefOrder::Parse(request.sort_field());
  QUORATE_TRY(
      order ? Ok()
            : Error(Code::kInternal, "references cannot be sorted by " + request.sort_field()));
  const query::RefQuery query{
      .patterns = request.ref_patterns().empty()
                      ? std::vector<std::string>{"refs/tags/", "refs/heads/"}
                      : ListOf(request.ref_patterns()),
      .order = *order,
      .points_at = {id}};
  gitaly::FindRefsByOIDResponse response;
  QUORATE_TRY(query::UntilEnough(query::ListRefs(context.repo(), query, [&](const Ref& ref) {
    response.add_refs(AsUtf8(ref.name));
    return std::cmp_equal(response.refs_size(), request.limit()) ? query::Enough() : Ok();
  })));
  return context.Send(response);
}

template <class Response, class Request, class Add>
Status ListNamesContaining(Context& context, const Request& request, std::string_view prefix,
                           const Add& add) {
  QUORATE_TRY(ParseId(context.repo().format(), request.commit_id()));
  const query::RefQuery query{.patterns = {std::string(prefix)},
                              .contains = QUORATE_TRY(query::Require(
                                  context.repo(), request.commit_id(), ObjectType::kCommit))};
  Batch<Response> batch(context);
  std::uint64_t count = 0;
  QUORATE_TRY(
      query::UntilEnough(query::ListRefs(context.repo(), query, [&](const Ref& ref) -> Status {
        add(batch, ref.name.substr(prefix.size()));
        QUORATE_TRY(batch.Added(ref.name.size()));
        return ++count == request.limit() ? query::Enough() : Ok();
      })));
  return batch.Flush();
}

Status ListBranchNamesContainingCommit(
    Context& context, const gitaly::ListBranchNamesContainingCommitRequest& request) {
  return ListNamesContaining<gitaly::ListBranchNamesContainingCommitResponse>(
      context, request, "refs/heads/",
      [](auto& batch, const std::string& name) { batch->add_branch_names(name); });
}

Status ListTagNamesContainingCommit(Context& context,
                                    const gitaly::ListTagNamesContainingCommitRequest& request) {
  return ListNamesContaining<gitaly::ListTagNamesContainingCommitResponse>(
      context, request, "refs/tags/",
      [](auto& batch, const std::string& name) { batch->add_tag_names(name); });
}

Status CalculateChecksum(Context& context, const gitaly::CalculateChecksumRequest& /*request*/) {
  gitaly::CalculateChecksumResponse response;
  response.set_checksum(QUORATE_TRY(ChecksumOf(context.repo())));
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> RefRpcs() {
  return {
      {"RefService/FindAllBranches", Needs::kRead, Typed<FindAllBranches>},
      {"RefService/FindAllRemoteBranches", Needs::kRead, Typed<FindAllRemoteBranches>},
      {"RefService/FindBranch", Needs::kRead, Typed<FindBranch>},
      {"RefService/FindDefaultBranchName", Needs::kRead, Typed<FindDefaultBranchName>},
      {"RefService/FindLocalBranches", Needs::kRead, Typed<FindLocalBranches>},
      {"RefService/FindRefsByOID", Needs::kRead, Typed<FindRefsByOID>},
      {"RefService/ListBranchNamesContainingCommit", Needs::kRead,
       Typed<ListBranchNamesContainingCommit>},
      {"RefService/ListRefs", Needs::kRead, Typed<ListRefs>},
      {"RefService/ListTagNamesContainingCommit", Needs::kRead,
       Typed<ListTagNamesContainingCommit>},
      {"RefService/RefExists", Needs::kRead, Typed<RefExists>},
      {"RepositoryService/CalculateChecksum", Needs::kRead, Typed<CalculateChecksum>},
      {"RepositoryService/HasLocalBranches", Needs::kRead, Typed<HasLocalBranches>},
  };
}

}  // namespace quorate::gitlab
