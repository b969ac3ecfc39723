#include "gitlab/traffic/rails_gate.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "gitlab/hooks/custom_hooks.h"
#include "gitlab/hooks/hook_runs.h"
#include "hooks/hook_files.h"

namespace quorate::gitlab {
namespace {

std::string LinesOf(const std::vector<git::PushCommand>& commands) {
  std::string lines;
  for (const git::PushCommand& command : commands) {
    lines += fmt::format("{} {} {}\n", command.old_id.ToHex(), command.new_id.ToHex(), command.ref);
  }
  return lines;
}

// GitLab's page shows the lines that begin so.
service::PushGate::Answer AnswerOfRails(const RailsVerdict& verdict) {
  return {.allowed = !verdict,
          .said = verdict ? fmt::format("GitLab: {}\n", verdict->message) : ""};
}

}  // namespace

RailsGate::~RailsGate() {
  if (staged_) {
    backend_.outbox.Abandon(*staged_);
  }
}

Result<std::shared_ptr<const hooks::CustomHooks>> RailsGate::FindHooks() {
  const txn::Snapshot snapshot = QUORATE_TRY(repository_->transactions().LocalSnapshot());
  hooks::CustomHooks custom{.files = QUORATE_TRY(ReadHookFiles(snapshot, repository_->id())),
                            .variables = HookVariablesOf(notice_)};
  has_forbidden_hooks_ = !custom.files.empty() && !backend_.options.custom_hooks;
  notice_.has_custom_hooks = !hooks::FindHookPrograms(custom.files, "post-receive").empty();
  return std::make_shared<const hooks::CustomHooks>(std::move(custom));
}

void RailsGate::Allow(const git::PushRequest& request,
                      std::shared_ptr<objects::QuarantineReader> objects, Callback<Answer> done) {
  if (has_forbidden_hooks_) {
    std::move(done)(AnswerOfRails(
        Denial{.message = fmt::format("this repository has custom hooks, but gitlab.custom_hooks "
                                      "is off on node {} of Quorate",
                                      backend_.services.deps.node.id().value)}));
    return;
  }
  notice_.changes = LinesOf(request.commands);
  notice_.push_options = request.push_options;
  if (objects != nullptr) {
    question_.quarantine = backend_.quarantines.Add({repository_, std::move(objects)});
  }
  backend_.rails.Allow(notice_, question_,
                       [this, done = std::move(done)](RailsVerdict verdict) mutable {
                         backend_.quarantines.Remove(question_.quarantine);
                         QUORATE_FAULT("gitlab.after_allowed");
                         denial_ = std::move(verdict);
                         std::move(done)(AnswerOfRails(denial_));
                       });
}

void RailsGate::Confirm(Callback<Answer> done) {
  backend_.rails.Confirm(notice_, [done = std::move(done)](const RailsVerdict& verdict) mutable {
    std::move(done)(AnswerOfRails(verdict));
  });
}

Status RailsGate::Stage(txn::Transaction& transaction) {
  staged_ = transaction.id().bytes;
  return backend_.outbox.Stage(transaction, notice_);
}

void RailsGate::Tell(const service::PushOutcome& outcome, Callback<std::string> done) {
  if (outcome.moves.empty() || !staged_) {
    std::move(done)("");
    return;
  }
  notice_.changes = LinesOf(outcome.moves);
  notice_.lsn = outcome.lsn;
  backend_.outbox.Tell(repository_, *std::exchange(staged_, std::nullopt), std::move(notice_),
                       std::move(done));
}

std::unique_ptr<RailsGate> MakeGate(Request& request, const gitaly::Repository& repository,
                                    const GitLabUser& user) {
  const Exchange& exchange = request.exchange;
  WriteNotice notice{.gl_repository = repository.gl_repository(),
                     .gl_id = user.id,
                     .client_context = std::string(exchange.Metadata("gitaly-client-context-bin")),
                     .correlation_id = std::string(exchange.Metadata("x-gitlab-correlation-id")),
                     .remote_ip = std::string(exchange.Metadata("remote_ip")),
                     .gl_username = user.username,
                     .gl_protocol = user.protocol,
                     .gl_project_path = repository.gl_project_path()};
  request.caller.actor += Printable(user.id);
  request.caller.caller.over_ssh = user.protocol == "ssh";
  return std::make_unique<RailsGate>(request.backend, request.repository, std::move(notice),
                                     AccessQuestion{user.protocol, repository.relative_path()});
}

}  // namespace quorate::gitlab
