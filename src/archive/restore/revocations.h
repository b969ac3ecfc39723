// Repeats the revocations that follow a moment on the records of that moment. Calls block, and fail like ArchiveFiles.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/server_records.h"
#include "archive/restore/repeated_moves.h"
#include "base/result.h"

namespace quorate::archive {

struct RevocationOptions {
  std::int64_t now_unix_micros = 0;
  bool revives = false;  // The revocations are only listed.
};

struct Revocations {
  std::vector<std::string> rights{};  // What was revoked, for people.
  LaterNames later_names{};           // For PlanMoves().
  // A damaged later manifest may have revoked more. Unless they are revived, its error is also in ServerState::damage.
  bool may_be_more = false;
};

// Changes `server`. If the server has got users since, it also gets one here, so that it does not admit everybody.
Result<Revocations> RepeatRevocations(const ArchiveFiles& files, const RevocationOptions& options,
                                      ServerState& server);

// Adds a user without rights or credentials, unless there is a user.
void KeepAuthenticationOn(ServerRecords& records, std::int64_t now_unix_micros);

// Whether the restored server has users, but no administrator with an unrestricted token or an account at a provider.
bool LacksAdministrator(const ServerState& server, std::int64_t now_unix_micros);

}  // namespace quorate::archive
