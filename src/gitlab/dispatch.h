// The way of every call.
//
//   token ──► first message ──► storage and name ──► quarantine or replica ──► handler
//                                                     └─ elsewhere: relay
//
// A node also relays what it cannot serve because of its disks or its stop (service/route.h).
//
// A call that has met an election or a lost node begins again, as long as it has sent nothing and cannot have done anything.
#pragma once

#include "gitlab/backend.h"
#include "grpc/server.h"

namespace quorate::gitlab {

// Runs on the strand of the call.
Awaitable<grpc::CallStatus> Dispatch(Backend& backend, const grpc::ServerCall& served);

}  // namespace quorate::gitlab
