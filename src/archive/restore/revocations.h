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
  // If true, the revocations are listed but not applied.
  bool revives = false;
};

struct Revocations {
  // Descriptions of the revoked rights.
  std::vector<std::string> rights{};
  // The input for PlanMoves().
  LaterNames later_names{};
  // True if a later manifest is damaged, and may have revoked more. Unless `revives` is set, its
  // error is also in ServerState::damage.
  bool may_be_more = false;
};

// Removes the revoked rights from `server`. If the server has got users since the moment, the
// restored state gets a user too, so that it requires authentication.
Result<Revocations> RepeatRevocations(const ArchiveFiles& files, const RevocationOptions& options,
                                      ServerState& server);

// Adds a user without rights or credentials, unless there is a user.
void KeepAuthenticationOn(ServerRecords& records, std::int64_t now_unix_micros);

// Returns whether the restored server has users, but no administrator with an unrestricted token or
// an account at a provider. Damaged manifests also give true.
bool LacksAdministrator(const ServerState& server, std::int64_t now_unix_micros);

}  // namespace quorate::archive
