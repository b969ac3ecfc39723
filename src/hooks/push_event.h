// The body of a webhook: the members of GitHub's push event, which most receivers read, and Quorate's own.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.h"
#include "git/object/object_id.h"
#include "hooks/new_commits.h"

namespace quorate::hooks {

// One reference that a push has changed.
struct PushedRef {
  std::string server_url{};  // Without a final slash.
  std::string repository{};
  std::uint64_t repository_id = 0;
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string ref{};
  std::optional<git::ObjectId> before{};  // Nothing: it was created.
  std::optional<git::ObjectId> after{};   // Nothing: it was deleted.
  // The full name and the value of the default branch right after the push.
  std::string default_branch{};
  std::optional<git::ObjectId> default_tip{};
  std::string actor{};        // "USER" or "USER/TOKEN".
  std::string transaction{};  // 16 raw bytes.
  Lsn lsn{};
};

// Returns JSON in valid UTF-8, whatever the objects contain. It leaves out what exceeds a limit or cannot be read, and
// then sets the member `truncated`. Pure: the same push and objects give the same event.
std::string RenderPushEvent(const PushedRef& push, const FindObject& find,
                            const EventLimits& limits = {});

}  // namespace quorate::hooks
