#include "mirror/lost_owners.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "access/ownership.h"
#include "mirror/records.h"
#include "txn/blocking.h"

namespace quorate::mirror {
namespace {

std::int64_t CreationSeconds(const access::User& user) {
  return std::chrono::microseconds(user.created_unix_micros) / std::chrono::seconds(1);
}

}  // namespace

bool HasLostOwner(const access::AccessTable& table, const access::Mirror& mirror) {
  if (!access::FindPresentOwner(mirror.added_by)) {
    return false;
  }
  const std::optional<access::User> user = table.FindUser(mirror.added_by);
  return !user || (mirror.pushes && CreationSeconds(*user) > mirror.created_unix);
}

void SetOwner(const access::AccessTable& table, access::Mirror& mirror, const std::string& user) {
  mirror.added_by = user;
  if (const std::optional<access::User> owner = table.FindUser(user); owner && mirror.pushes) {
    mirror.created_unix = std::max(mirror.created_unix, CreationSeconds(*owner));
  }
}

Status DisownLostMirrors(cluster::Node& node, PartitionId repository) {
  const auto is_lost = [&node](const access::Mirror& mirror) {
    return HasLostOwner(node.access(), mirror);
  };
  const auto known = node.access().MirrorsOf(node.catalog().FindName(repository).value_or(""));
  if (std::ranges::none_of(*known, is_lost) || !node.membership().CheckContact()) {
    return Ok();
  }
  const auto disown = [&](std::vector<access::Mirror>& mirrors) -> Status {
    QUORATE_TRY(txn::AwaitSnapshot(node.meta()));  // The table has all that the transaction sees.
    for (access::Mirror& mirror : mirrors) {
      if (is_lost(mirror)) {
        access::Disown(mirror);
      }
    }
    return Ok();
  };
  access::AccessChanges changes = node.metadata().ChangeAccess("quorate");
  return EditMirrors(node.catalog(), changes, repository, disown);
}

}  // namespace quorate::mirror
