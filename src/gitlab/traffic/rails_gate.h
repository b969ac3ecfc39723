// RailsGate lets GitLab validate one push, and tells it of the outcome.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "gitlab/backend.h"
#include "gitlab/internal/rpc.h"
#include "service/push/push_gate.h"
#include "service/push/push_session.h"

namespace quorate::gitlab {

class RailsGate final : public service::PushGate {
 public:
  // `notice` lacks the changes and the options, which come with the push.
  RailsGate(Backend& backend, service::RepositoryHandle repository, WriteNotice notice,
            AccessQuestion question)
      : backend_(backend),
        repository_(std::move(repository)),
        notice_(std::move(notice)),
        question_(std::move(question)) {}
  ~RailsGate() override;
  RailsGate(const RailsGate&) = delete;
  RailsGate& operator=(const RailsGate&) = delete;

  Result<std::shared_ptr<const hooks::CustomHooks>> FindHooks() override;
  void Allow(const git::PushRequest& request, std::shared_ptr<objects::QuarantineReader> objects,
             Callback<Answer> done) override;
  void Confirm(Callback<Answer> done) override;
  Status Stage(txn::Transaction& transaction) override;

  // Once, after the push. `done` gets GitLab's messages for the person who pushes.
  void Tell(const service::PushOutcome& outcome, Callback<std::string> done);

  // After the push: why /allowed has refused it. Nothing if it has not, even if /pre_receive has failed.
  const std::optional<Denial>& denial() const { return denial_; }

 private:
  Backend& backend_;
  const service::RepositoryHandle repository_;
  WriteNotice notice_;
  AccessQuestion question_;
  std::optional<std::string> staged_;  // The transaction, while the outbox counts on this gate.
  std::optional<Denial> denial_;
  bool has_forbidden_hooks_ = false;  // The repository has custom hooks, and the setting is off.
};

// The person for whom GitLab writes.
struct GitLabUser {
  std::string id;  // "user-N", "key-N" or "username-NAME".
  std::string username;
  std::string protocol;  // "http", "ssh" or "web".
};

// Makes the gate for one write, and the user the actor of `request`. Call it once for a request.
std::unique_ptr<RailsGate> MakeGate(Request& request, const gitaly::Repository& repository,
                                    const GitLabUser& user);

}  // namespace quorate::gitlab
