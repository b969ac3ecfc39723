// What a Replica does wrongly when a test injects a mistake (base/injected_bug.h).
#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "raft/replica.h"

namespace quorate::raft {

// The end of Persist(), with the mistakes of UnsafeOptions.
void Replica::PersistWrongly(log::PersistRequest request, consensus::Ready& ready) {
  const internal::UnsafeOptions& injected_bugs = options_.testing;
  if (injected_bugs.send_before_persist) {
    Send(std::exchange(ready.persisted_messages, {}));
  }
  if (injected_bugs.skip_sync) {
    request.must_sync = false;
  }
  std::optional<consensus::HardState> apart;
  if (injected_bugs.split_hard_state) {
    apart = std::exchange(request.hard_state, std::nullopt);
  }
  const auto persist_apart = [this, apart] {
    if (apart) {
      logs_.Persist({.storage_id = storage_id_, .hard_state = apart, .must_sync = false}, strand_,
                    [] {});
    }
  };

  const bool writes = !request.entries.empty() || request.hard_state.has_value();
  persists_.Push({.number = ready.number,
                  .writing = writes && !injected_bugs.report_before_persist,
                  .since = ticks_,
                  .messages = std::exchange(ready.persisted_messages, {})});
  if (!writes) {
    persist_apart();
    return;
  }
  QUORATE_FAULT("raft.before_persist");
  ++writes_under_way_;
  logs_.Persist(std::move(request), strand_, [this, persist_apart, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) {
      OnPersisted();
      persist_apart();
    }
  });
}

}  // namespace quorate::raft
