// HeldCommit: the commit of a push, which a thread of the pool starts, and which the connection gives
// up when its client leaves. Safe from any thread.
#pragma once

#include <memory>
#include <optional>

#include "base/mutex.h"
#include "txn/transaction_manager.h"

namespace quorate::service {

class HeldCommit {
 public:
  // Returns false, without calling `start`, if the client has left. The commit may end during this call, and with it
  // whoever owns this object.
  template <class Start>
  bool Begin(Start start) {
    const std::shared_ptr<State> state = state_;
    const MutexLock lock(state->mutex);
    if (state->left) {
      return false;
    }
    state->commit = start();
    return true;
  }

  // The client has left. A commit that is not in the log yet is cancelled. If the client `may_ask`
  // for the outcome later, nothing waits for the log either, whose group may have lost its majority.
  // Returns false if there was no commit.
  bool Leave(bool may_ask) {
    const MutexLock lock(state_->mutex);
    state_->left = true;
    if (state_->commit && may_ask) {
      state_->commit->GiveUp();
    } else if (state_->commit) {
      state_->commit->Cancel();
    }
    return state_->commit.has_value();
  }

 private:
  struct State {
    Mutex mutex;
    bool left QUORATE_GUARDED_BY(mutex) = false;
    std::optional<txn::TransactionManager::PendingCommit> commit QUORATE_GUARDED_BY(mutex);
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace quorate::service
