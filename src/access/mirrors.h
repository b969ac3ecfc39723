// The mirrors of a repository: one record of the meta partition under its present name. docs/formats/access.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/records.h"
#include "base/result.h"

namespace quorate::access {

struct Mirror {
  std::uint64_t id = 0;  // Random, so that a later mirror of the same name inherits nothing.
  std::string name{};
  bool pushes = false;              // Otherwise it pulls.
  std::string url{};                // Has no secret.
  std::vector<std::string> refs{};  // Full names, each with at most one "*" for any text.
  std::int64_t every_seconds = 0;
  std::string credential{};  // USER:PASSWORD for HTTP, a private key for SSH.
  std::string public_key{};
  std::string known_hosts{};
  std::string added_by{};
  bool calls_any_host = false;  // An administrator of the server has added it.
  std::int64_t created_unix = 0;
  bool paused = false;            // By a restore, or by Disown().
  std::string stopped{};          // Why it waits for `mirror sync --force`.
  std::int64_t success_unix = 0;  // The last success before the latest failure.
  bool skips_lfs = false;

  bool Covers(std::string_view ref) const;
  bool is_active() const { return !paused && stopped.empty(); }
};

Key KeyOfMirrors(std::string_view repository);
std::string Encode(const std::vector<Mirror>& mirrors);
// kCorruption
Result<std::vector<Mirror>> DecodeMirrors(std::string_view bytes);

}  // namespace quorate::access
