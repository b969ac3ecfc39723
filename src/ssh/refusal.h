// Reads the reason in the body of an answer with which the server refuses a request.
#pragma once

#include <string>

#include "base/result.h"

namespace quorate::ssh {

// The text of a refusal, or the message in a JSON error.
Error RefusalIn(const std::string& body);

}  // namespace quorate::ssh
