// Operation: one write that GitLab asks for in the name of a user.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/write/new_objects.h"
#include "service/write/draft.h"

namespace quorate::gitlab {

// Why Operation::Update() was refused. Each RPC words it in its own way.
struct UpdateFault final : ErrorDetail {
  std::optional<gitaly::AccessCheckError> access{};  // One of these three is set.
  std::optional<gitaly::CustomHookError> hook{};
  std::optional<gitaly::ReferenceUpdateError> reference{};
  bool was_overtaken = false;  // Another write has moved the reference since the snapshot.
};
// Null for a success and for other errors.
template <class T>
const UpdateFault* UpdateFaultOf(const Result<T>& result) {
  return result ? nullptr : dynamic_cast<const UpdateFault*>(result.error().detail());
}

// INVALID_ARGUMENT: the user's time zone is unknown.
Result<query::Identity> IdentityOf(const gitaly::User& user, std::int64_t seconds);

// Belongs to the handler. New objects stay in its draft until Update() or CommitDraft() takes them.
class Operation {
 public:
  // `request` names the repository and the user. Both arguments outlive the operation.
  template <class Message>
  static Result<std::unique_ptr<Operation>> Begin(Context& context, const Message& request) {
    auto operation = std::make_unique<Operation>(context, request.repository(), request.user());
    QUORATE_TRY(operation->OpenDraft());
    return operation;
  }
  Operation(Context& context, const gitaly::Repository& repository, const gitaly::User& user)
      : context_(context), target_(repository), user_(user), request_(context.request()) {}

  service::Draft& draft() { return *draft_; }
  // Valid until Update().
  query::Repo& repo() { return draft_->repo(); }

  // The user at the time of the request, which is now unless it has a timestamp.
  template <class Message>
  Result<query::Identity> UserAt(const Message& request) {
    return IdentityOf(user_, request.has_timestamp() ? request.timestamp().seconds() : Now());
  }
  // Signs it if that is wanted and the server has a key.
  Result<ObjectId> WriteCommit(query::NewCommit commit, bool signs);

  Result<bool> HasBranches();
  // Nothing: there is no such branch.
  Result<std::optional<ObjectId>> FindBranch(std::string_view name);
  // Nothing if `hex` is empty. INVALID_ARGUMENT: it is malformed, or names no object.
  Result<std::optional<ObjectId>> Expected(std::string_view hex, bool may_be_zero = false);
  // Opens the second repository of a call. Null if it is this one, or not set.
  Result<std::unique_ptr<service::ImportSource>> OpenOther(const gitaly::Repository& repository);
  // Resolves a revision in `other`, or here if that is null, and copies what this repository lacks.
  Result<ObjectId> TakeCommit(service::ImportSource* other, std::string_view revision);

  // Asks GitLab and the hooks, commits, and tells GitLab. A refusal is kInternal, with an UpdateFault.
  Status Update(const std::string& reference, const ObjectId& before, const ObjectId& after,
                std::vector<std::string> push_options = {});
  // Calls `attempt` again, with the newest references, while its Update() is overtaken. With an expected value it does not.
  Status Persist(std::string_view expected, const std::function<Status()>& attempt);

 private:
  Status OpenDraft();
  std::int64_t Now() const;

  Context& context_;
  const gitaly::Repository& target_;
  const gitaly::User& user_;
  Request request_;  // With the user as its actor.
  std::unique_ptr<service::Draft> draft_;
};

inline std::string BranchRef(std::string_view name) {
  return "refs/heads/" + std::string(name);
}

// INVALID_ARGUMENT for the first field that is not set.
Status CheckFields(std::initializer_list<std::pair<bool, std::string_view>> is_set);

// The list of files is cut so that the status fits into the trailers.
gitaly::MergeConflictError ConflictOf(const std::vector<std::string>& paths,
                                      const std::vector<ObjectId>& commits = {});

// Gives the refusals of Update() for which `Detail` has a field their status.
template <class Detail>
Status Worded(Status status) {
  const UpdateFault* const fault = UpdateFaultOf(status);
  Detail detail;
  if constexpr (requires { detail.mutable_access_check(); }) {
    if (fault != nullptr && fault->access) {
      *detail.mutable_access_check() = *fault->access;
      return Refusal(StatusCode::kPermissionDenied, status.error().message(), detail);
    }
  }
  if (fault != nullptr && fault->hook) {
    *detail.mutable_custom_hook() = *fault->hook;
    return Refusal(StatusCode::kPermissionDenied, status.error().message(), detail);
  }
  if constexpr (requires { detail.mutable_reference_update(); }) {
    if (fault != nullptr && fault->reference) {
      *detail.mutable_reference_update() = *fault->reference;
      return Refusal(StatusCode::kFailedPrecondition, status.error().message(), detail);
    }
  }
  return status;
}

// FAILED_PRECONDITION, without a detail, if the reference could not be moved.
Status AsPrecondition(Status status);

}  // namespace quorate::gitlab
