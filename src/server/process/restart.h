// Starts the running program again in the same process.
#pragma once

namespace quorate::server {

// With the same arguments. Nothing is stopped in an orderly way. Returns only if it fails.
void RestartProcess();

}  // namespace quorate::server
