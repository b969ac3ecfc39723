// Reads a secret from a file, so that it appears in no list of processes.
#pragma once

#include <string>

#include "base/result.h"

namespace quorate::cli {

// Returns the bytes of a file of up to 16 KiB, or of standard input for "-". An empty file is an error.
// base/secret_text.h removes what editors add.
Result<std::string> ReadSecretFile(const std::string& path);

}  // namespace quorate::cli
