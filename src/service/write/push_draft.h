// Commits what a draft has made, in one transaction.
#pragma once

#include "base/result.h"
#include "git/protocol/push_request.h"
#include "service/commands/move_refs.h"
#include "service/push/push_gate.h"
#include "service/push/push_session.h"
#include "service/write/draft.h"

namespace quorate::service {

// Takes the path of a push: rules, scripts and `gate`, which may be null, validate it. The pack has the new objects that the
// commands need. `repository` is that of the draft, perhaps with an overlay. After an error nothing was done.
Result<PushOutcome> PushDraft(Draft& draft, RepositoryHandle repository, git::PushRequest request,
                              PushGate* gate);

// The same without a validator. Fails like MoveRefs().
Status CommitDraft(Draft& draft, const RefPlan& plan);

}  // namespace quorate::service
