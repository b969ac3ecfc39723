// The service grpc.health.v1.Health. It needs no token.
#pragma once

#include <string_view>

#include "gitlab/backend.h"
#include "grpc/server.h"

namespace quorate::gitlab {

bool IsHealthMethod(std::string_view method);
Awaitable<grpc::CallStatus> AnswerHealth(Backend& backend, const grpc::ServerCall& served);

}  // namespace quorate::gitlab
