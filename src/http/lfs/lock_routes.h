// The locking API of Git LFS, below NAME.git/info/lfs/locks. docs/using/lfs.md.
#pragma once

#include "http/common/json_answers.h"
#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "net/asio.h"
#include "txn/lfs_locks.h"

namespace quorate::http {

// {"id":...,"path":...,"locked_at":...,"owner":{"name":...}}
Json LockJson(const txn::LfsLock& lock);

Awaitable<Status> ServeLockList(Request& request, Exchange& exchange);
Awaitable<Status> ServeLockVerify(Request& request, Exchange& exchange);
Awaitable<Status> ServeLock(Request& request, Exchange& exchange);
Awaitable<Status> ServeUnlock(Request& request, Exchange& exchange);

}  // namespace quorate::http
