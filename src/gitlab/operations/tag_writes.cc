// The RPCs with which a user creates and deletes a tag.
#include <fmt/format.h>

#include <optional>
#include <string>
#include <vector>

#include "gitlab/operations/operation.h"
#include "query/history/revision.h"

namespace quorate::gitlab {
namespace {

// Returns the value of the reference. Without a message that is what the target finally points at.
Result<ObjectId> MakeTag(Operation& operation, const gitaly::UserCreateTagRequest& request,
                         gitaly::Tag& out) {
  query::Repo& repo = operation.repo();
  const query::Identity tagger = QUORATE_TRY(operation.UserAt(request));
  const std::optional<ObjectId> target =
      QUORATE_TRY(query::Resolve(repo, request.target_revision()));
  const std::optional<ObjectId> peeled =
      target ? QUORATE_TRY(repo.Peel(*target, std::nullopt)) : std::nullopt;
  if (!target || !peeled) {
    return Refusal(StatusCode::kFailedPrecondition,
                   fmt::format("revspec '{}' not found", request.target_revision()));
  }
  if (QUORATE_TRY(repo.ReadInfo(*peeled)).type == ObjectType::kCommit) {
    QUORATE_TRY(CommitFiller(repo).Fill(*peeled, *out.mutable_target_commit()));
  }
  const std::string& message = request.message();
  if (message.find_first_not_of(" \t\n\f\r") == std::string::npos) {
    return *peeled;
  }
  out.set_message(message.substr(0, kMessageTextBytesMax));
  out.set_message_size(std::ssize(message));
  const Result<ObjectId> tag = query::WriteTag(repo, *target, request.tag_name(), tagger, message);
  return tag || tag.error().code() != Code::kInvalidArgument
             ? tag
             : Refusal(StatusCode::kNotFound,
                       fmt::format("Gitlab::Git::CommitError: Could not update refs/tags/{}. "
                                   "Please refresh and try again.",
                                   request.tag_name()));
}

Status UserCreateTag(Context& context, const gitaly::UserCreateTagRequest& request) {
  QUORATE_TRY(CheckFields({{!request.tag_name().empty(), "tag name"},
                           {request.has_user(), "user"},
                           {!request.target_revision().empty(), "target revision"}}));
  QUORATE_TRY(CheckRevision(request.tag_name()));
  QUORATE_TRY(!request.message().contains('\0') ? Ok() : Invalid("tag message contains NUL byte"));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  gitaly::UserCreateTagResponse response;
  const ObjectId value = QUORATE_TRY(MakeTag(*operation, request, *response.mutable_tag()));
  response.mutable_tag()->set_name(request.tag_name());
  response.mutable_tag()->set_id(value.ToHex());
  const std::string name = "refs/tags/" + request.tag_name();
  if (const std::optional<query::Ref> old = QUORATE_TRY(operation->repo().host().FindRef(name))) {
    gitaly::UserCreateTagError detail;
    detail.mutable_reference_exists()->set_reference_name(name);
    detail.mutable_reference_exists()->set_oid(old->id.ToHex());
    return Refusal(StatusCode::kAlreadyExists, "tag reference exists already", detail);
  }
  QUORATE_TRY(
      Worded<gitaly::UserCreateTagError>(operation->Update(name, operation->repo().zero(), value)));
  return context.Send(response);
}

Status UserDeleteTag(Context& context, const gitaly::UserDeleteTagRequest& request) {
  QUORATE_TRY(
      CheckFields({{!request.tag_name().empty(), "tag name"}, {request.has_user(), "user"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const std::optional<ObjectId> expected =
      QUORATE_TRY(operation->Expected(request.expected_old_oid()));
  const std::string name = "refs/tags/" + request.tag_name();
  const Status deleted = operation->Persist(request.expected_old_oid(), [&]() -> Status {
    const std::optional<query::Ref> old = QUORATE_TRY(operation->repo().host().FindRef(name));
    return expected || old
               ? operation->Update(name, expected ? *expected : old->id, operation->repo().zero())
               : Refusal(StatusCode::kFailedPrecondition, "tag not found: " + request.tag_name());
  });
  gitaly::UserDeleteTagResponse response;
  if (const UpdateFault* const fault = UpdateFaultOf(deleted); fault != nullptr && fault->hook) {
    response.set_pre_receive_error(deleted.error().message());
  } else {
    QUORATE_TRY(AsPrecondition(deleted));
  }
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> TagWriteRpcs() {
  return {
      {"OperationService/UserCreateTag", Needs::kReplica, Typed<UserCreateTag>,
       Rpc::Effect::kWrites},
      {"OperationService/UserDeleteTag", Needs::kReplica, Typed<UserDeleteTag>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
