// Tells systemd how far the server is (sd_notify(3)).
#pragma once

#include <string_view>

namespace quorate::server {

// `state` is "READY=1" or the like. Does nothing if the server was not started by systemd.
void NotifyManager(std::string_view state);

// Keeps the SIGHUP of `systemctl reload` from ending a server before StopSignals blocks it. A thread
// that blocks the signal and waits for it still gets it.
void SurviveReloads();

}  // namespace quorate::server
