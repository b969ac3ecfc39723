// PushGate: another program that decides about a push, such as GitLab.
//
//   checked pack ──► Allow() ──► scripts ──► Confirm() ──► transaction, with Stage()
//
// While the push waits for an answer it holds no thread, permit, lock or transaction. It asks each question once.
#pragma once

#include <memory>
#include <string>

#include "base/callback.h"
#include "base/result.h"
#include "git/protocol/push_request.h"
#include "objects/quarantine_reader.h"
#include "txn/transaction.h"

namespace quorate::hooks {
struct CustomHooks;
}

namespace quorate::service {

class PushGate {
 public:
  struct Answer {
    bool allowed = false;
    std::string said{};  // Lines for the person who pushes.
  };

  virtual ~PushGate() = default;

  // The repository's own hooks, and the variables for all scripts; null: there are none. An error refuses the push.
  // Called first, when all earlier commits are applied. Blocks.
  virtual Result<std::shared_ptr<const hooks::CustomHooks>> FindHooks() {
    return std::shared_ptr<const hooks::CustomHooks>();
  }
  // Both are called on the strand of the push. `done` may run on any thread. `objects` is null if the push has no pack.
  virtual void Allow(const git::PushRequest& request,
                     std::shared_ptr<objects::QuarantineReader> objects, Callback<Answer> done) = 0;
  virtual void Confirm(Callback<Answer> done) = 0;
  // Adds what must be committed with the references. Blocks.
  virtual Status Stage(txn::Transaction& transaction) = 0;
};

}  // namespace quorate::service
