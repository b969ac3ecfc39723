#include "gitlab/quarantines.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kHandlePrefix = "objects/quarantine-";

}  // namespace

std::optional<NodeId> Quarantines::NodeOf(std::string_view handle) {
  NodeId node;
  const bool fits =
      git::TakePrefix(handle, kHandlePrefix) &&
      std::from_chars(handle.data(), handle.data() + handle.size(), node.value).ec == std::errc();
  return fits ? std::optional(node) : std::nullopt;
}

std::string Quarantines::Add(Quarantine quarantine) {
  const MutexLock lock(mutex_);
  std::string handle = fmt::format("{}{}-{:016x}{:016x}", kHandlePrefix, self_.value,
                                   random_.Next(), random_.Next());
  by_handle_.emplace(handle, std::move(quarantine));
  return handle;
}

void Quarantines::Remove(const std::string& handle) {
  const MutexLock lock(mutex_);
  by_handle_.erase(handle);
}

bool Quarantines::IsEmpty() const {
  const MutexLock lock(mutex_);
  return by_handle_.empty();
}

std::optional<Quarantine> Quarantines::Find(const std::string& handle) const {
  const MutexLock lock(mutex_);
  const auto found = by_handle_.find(handle);
  return found == by_handle_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace quorate::gitlab
