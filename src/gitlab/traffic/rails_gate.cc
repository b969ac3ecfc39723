#include "gitlab/traffic/rails_gate.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/fault_point.h"

namespace quorate::gitlab {
namespace {

std::string LinesOf(const std::vector<git::PushCommand>& commands) {
  std::string lines;
  for (const git::PushCommand& command : commands) {
    lines += fmt::format("{} {} {}\n", command.old_id.ToHex(), command.new_id.ToHex(), command.ref);
  }
  return lines;
}

}  // namespace

RailsGate::~RailsGate() {
  if (staged_) {
    backend_.outbox.Abandon(*staged_);
  }
}

void RailsGate::Allow(const git::PushRequest& request,
                      std::shared_ptr<git::QuarantineReader> objects, Callback<Answer> done) {
  notice_.changes = LinesOf(request.commands);
  notice_.push_options = request.push_options;
  if (objects != nullptr) {
    question_.quarantine = backend_.quarantines.Add({repository_, std::move(objects)});
  }
  backend_.rails.Allow(notice_, question_, [this, done = std::move(done)](Answer answer) mutable {
    backend_.quarantines.Remove(question_.quarantine);
    QUORATE_FAULT("gitlab.after_allowed");
    std::move(done)(std::move(answer));
  });
}

void RailsGate::Confirm(Callback<Answer> done) {
  backend_.rails.Confirm(notice_, std::move(done));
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
  backend_.outbox.Tell(repository_, *std::exchange(staged_, std::nullopt), std::move(notice_),
                       std::move(done));
}

}  // namespace quorate::gitlab
