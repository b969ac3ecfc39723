// What the server does as process 1 of a container.
#pragma once

namespace quorate::server {

// Has no effect in other processes. Process 1 forks, and the call returns in the child. The parent passes signals on,
// reaps orphans, and exits with the status of the child. REQUIRES: no other thread runs.
void LeaveFirstProcess();

}  // namespace quorate::server
