// RunPush() is the path of every push, whatever protocol brought it.
//
//   commands, pack ──► checked pack in quarantine ──► begin, validate, stage ──► commit ──► outcome
//
// It runs on the strand of its source. Checking and staging run on the `git` pool.
//
// It reads the whole pack before it returns. If the client leaves before its transaction is
// proposed, the push changes nothing. After a crash the push is there completely or not at all.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "git/protocol/push_report.h"
#include "git/protocol/push_request.h"
#include "service/channel.h"
#include "service/push/push_gate.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

struct PushTarget {
  std::string name;
  // Null: the push has to create the repository. An error: the push is refused with it.
  Result<RepositoryHandle> repository;
  std::chrono::nanoseconds began{};  // When the request arrived, for the metrics.
  PushGate* gate = nullptr;          // Null: the rules and scripts of the server decide alone.
};

// What the client hears before the outcome.
class ProgressSink {
 public:
  virtual ~ProgressSink() = default;

  // The push has got its transaction id, 16 raw bytes. Precedes the first Tick().
  virtual void OnNamed(std::string_view transaction) = 0;
  // Tick() is called so often while the push waits.
  virtual std::chrono::milliseconds period() const = 0;
  // `progress` has the new lines for people, if any. Fails if the client is gone.
  virtual Awaitable<Status> Tick(std::string_view progress) = 0;
};

struct PushOutcome {
  // For each reference whether it was changed, or why not.
  //   kOutcomeUnknown  the transaction may or may not be committed
  //   other errors     the client left or its request broke off; nothing was done
  Result<git::PushReport> report = git::PushReport();
  std::string transaction{};  // 16 raw bytes; empty if the push was refused before it got an id.
  Lsn lsn{};                  // Of its entry; 0: there is none.
  std::vector<git::PushCommand> moves{};  // For a gate: what this request has committed.
  std::string progress{};                 // The lines since the last Tick().
  std::string messages{};                 // Warnings and errors for people, worded like Git's.
  bool lost_race =
      false;  // A reference did not have its old value, or the push was validated by outdated rules.
  // Nothing was done for a reason outside of the push, such as a lost majority, a full disk or a missing right.
  std::optional<Error> failure{};
};

Awaitable<PushOutcome> RunPush(const Services& services, const RequestContext& context,
                               PushTarget target, git::PushRequest request, Source& pack,
                               ProgressSink& progress);

}  // namespace quorate::service
