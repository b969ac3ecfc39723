// The RPCs that write references without asking GitLab.
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "git/ref_name.h"
#include "gitlab/handlers/messages.h"
#include "query/history/revision.h"
#include "service/commands/import_bundle.h"
#include "service/commands/move_refs.h"

namespace quorate::gitlab {
namespace {

using service::RefPlan;

Status Move(Context& context, const std::function<Result<RefPlan>(query::Repo&)>& plan) {
  return service::MoveRefs(context.worker(), context.request().caller, context.request().repository,
                           plan);
}

// A conflict that is not a race has no code of its own in Gitaly.
Status Plainly(Status moved) {
  return !moved && txn::ConflictOf(moved.error()) != nullptr
             ? Error(Code::kInternal, moved.error().message())
             : std::move(moved);
}

Status AddUpdates(const gitaly::UpdateReferencesRequest& request, git::ObjectFormat format,
                  RefPlan& plan) {
  constexpr std::size_t kUpdatesMax = 1'000'000;
  for (const auto& update : request.updates()) {
    if (!git::IsValidRefName(update.reference())) {
      gitaly::UpdateReferencesError detail;
      detail.mutable_invalid_format()->add_refs(update.reference());
      return Refusal(StatusCode::kInvalidArgument,
                     "validating reference: it is not a full and valid name", detail);
    }
    const auto expected = update.old_object_id().empty()
                              ? std::nullopt
                              : std::optional(QUORATE_TRY(ParseId(format, update.old_object_id())));
    const ObjectId value = QUORATE_TRY(ParseId(format, update.new_object_id()));
    plan.moves.push_back({update.reference(), value, expected});
  }
  if (plan.moves.size() > kUpdatesMax) {
    return Error(Code::kResourceExhausted,
                 fmt::format("one call may update at most {} references", kUpdatesMax));
  }
  return request.updates().empty() ? Invalid("no updates specified") : Ok();
}

Status UpdateFailure(Status moved) {
  const txn::Conflicts* const conflicts = moved ? nullptr : txn::ConflictOf(moved.error());
  if (conflicts != nullptr && conflicts->all.front().expected && conflicts->all.front().found) {
    gitaly::UpdateReferencesError detail;
    auto& mismatch = *detail.mutable_reference_state_mismatch();
    mismatch.set_reference_name(conflicts->all.front().key.name);
    mismatch.set_expected_object_id(conflicts->all.front().expected->id.ToHex());
    mismatch.set_actual_object_id(conflicts->all.front().found->id.ToHex());
    return Refusal(StatusCode::kAborted, "The operation could not be completed. Please try again.",
                   detail);
  }
  return Plainly(Blamed(std::move(moved), StatusCode::kNotFound));
}

Status UpdateReferences(Context& context, const gitaly::UpdateReferencesRequest& first) {
  gitaly::UpdateReferencesRequest request = first;
  RefPlan plan;
  do {
    // GitLab repeats the repository in each message.
    if (request.has_repository() &&
        request.repository().SerializeAsString() != first.repository().SerializeAsString()) {
      return Invalid("repository set in subsequent request");
    }
    QUORATE_TRY(AddUpdates(request, context.request().repository->format(), plan));
  } while (QUORATE_TRY(context.Receive(request)));
  QUORATE_TRY(UpdateFailure(Move(context, [&plan](query::Repo&) { return plan; })));
  return context.Send(gitaly::UpdateReferencesResponse());
}

Status CheckDeletion(const gitaly::DeleteRefsRequest& request) {
  if (request.refs().empty() == request.except_with_prefix().empty()) {
    return Invalid("exactly one of Refs and ExceptWithPrefix is required");
  }
  if (std::ranges::count(request.refs(), "") +
          std::ranges::count(request.except_with_prefix(), "") >
      0) {
    return Invalid("empty ref or prefix");
  }
  gitaly::DeleteRefsError detail;
  for (const std::string& name : request.refs()) {
    if (!CheckRevision(name)) {
      detail.mutable_invalid_format()->add_refs(name);
    }
  }
  return detail.has_invalid_format()
             ? Refusal(StatusCode::kInvalidArgument, "invalid references", detail)
             : Ok();
}

Status DeleteRefs(Context& context, const gitaly::DeleteRefsRequest& request) {
  QUORATE_TRY(CheckDeletion(request));
  QUORATE_TRY(Plainly(Move(context, [&request](query::Repo& repo) -> Result<RefPlan> {
    RefPlan plan;
    for (const std::string& name : request.refs()) {
      plan.moves.push_back({.name = name, .value = repo.zero()});
    }
    const auto add_unless_kept = [&](const query::Ref& ref) {
      if (std::ranges::none_of(request.except_with_prefix(), [&ref](const std::string& prefix) {
            return ref.name.starts_with(prefix);
          })) {
        plan.moves.push_back({.name = ref.name, .value = repo.zero()});
      }
      return repo.Step();
    };
    QUORATE_TRY(request.refs().empty() ? repo.host().ForEachRef("", "", add_unless_kept) : Ok());
    return plan;
  })));
  return context.Send(gitaly::DeleteRefsResponse());
}

Result<ObjectId> ValueToWrite(query::Repo& repo, const std::string& revision) {
  const std::optional<ObjectId> id =
      revision == repo.zero().ToHex() ? repo.zero() : QUORATE_TRY(query::Resolve(repo, revision));
  gitaly::ReferenceNotFoundError detail;
  detail.set_reference_name(revision);
  return id ? Result<ObjectId>(*id)
            : Refusal(StatusCode::kNotFound, "resolving revision: reference not found", detail);
}

Status WriteRef(Context& context, const gitaly::WriteRefRequest& request) {
  QUORATE_TRY(CheckRevision(request.ref()));
  QUORATE_TRY(CheckRevision(request.revision()));
  QUORATE_TRY(CheckRevision(request.old_revision(), {.empty = true}));
  QUORATE_TRY(request.ref() == "HEAD" || request.ref().starts_with("refs/")
                  ? Ok()
                  : Invalid("ref has to be a full reference"));
  QUORATE_TRY(Plainly(Move(context, [&request](query::Repo& repo) -> Result<RefPlan> {
    if (request.ref() == "HEAD") {
      QUORATE_TRY(git::IsValidRefName(request.revision())
                      ? Ok()
                      : Error(Code::kInternal,
                              fmt::format("\"{}\" is a malformed refname", request.revision())));
      return RefPlan{.head = request.revision()};
    }
    const ObjectId value = QUORATE_TRY(ValueToWrite(repo, request.revision()));
    const auto expected =
        request.old_revision().empty()
            ? std::nullopt
            : std::optional(QUORATE_TRY(ValueToWrite(repo, request.old_revision())));
    return RefPlan{.moves = {{request.ref(), value, expected}}};
  })));
  return context.Send(gitaly::WriteRefResponse());
}

Status FetchBundle(Context& context, const gitaly::FetchBundleRequest& first) {
  gitaly::FetchBundleRequest request = first;
  const service::ReadMore read = DataSource(context, request);
  QUORATE_TRY(service::ImportBundle(context.worker(), context.request().caller,
                                    context.request().repository, read, first.update_head()));
  return context.Send(gitaly::FetchBundleResponse());
}

}  // namespace

std::vector<Rpc> RefWriteRpcs() {
  return {
      {"RefService/DeleteRefs", Needs::kReplica, Typed<DeleteRefs>, Rpc::Effect::kWritesOnce},
      {"RefService/UpdateReferences", Needs::kReplica, Typed<UpdateReferences>,
       Rpc::Effect::kWritesOnce},
      {"RepositoryService/FetchBundle", Needs::kReplica, Typed<FetchBundle>,
       Rpc::Effect::kWritesOnce},
      {"RepositoryService/WriteRef", Needs::kReplica, Typed<WriteRef>, Rpc::Effect::kWritesOnce},
  };
}

}  // namespace quorate::gitlab
