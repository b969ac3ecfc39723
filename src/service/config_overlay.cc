#include "service/config_overlay.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "git/config/config_variables.h"
#include "service/wrapped_repository.h"

namespace quorate::service {
namespace {

void AppendValues(std::vector<git::ConfigEntry>& entries, const git::ConfigEntry& more) {
  const auto found = std::ranges::find(entries, more.name, &git::ConfigEntry::name);
  if (found == entries.end()) {
    entries.push_back(more);
  } else {
    found->values.insert(found->values.end(), more.values.begin(), more.values.end());
  }
}

class OverlaidRepository final : public WrappedRepository {
 public:
  OverlaidRepository(RepositoryHandle inner, std::shared_ptr<const ConfigOverlay> overlay)
      : WrappedRepository(std::move(inner)), overlay_(std::move(overlay)) {}

  const ConfigOverlay* overlay() const { return overlay_.get(); }

 private:
  const std::shared_ptr<const ConfigOverlay> overlay_;
};

}  // namespace

Result<std::shared_ptr<const ConfigOverlay>> ConfigOverlay::Parse(
    const std::vector<std::string>& settings) {
  constexpr std::size_t kSettingsMax = 1000;
  if (settings.size() > kSettingsMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("a request may set at most {} variables", kSettingsMax));
  }
  auto overlay = std::make_shared<ConfigOverlay>();
  Sha256Hasher hasher;
  for (const std::string& setting : settings) {
    const std::size_t sign = setting.find('=');
    const std::optional<std::string> name = git::CanonicalConfigName(setting.substr(0, sign));
    if (!name || sign == std::string::npos || !git::IsConfigValue(setting.substr(sign + 1))) {
      return Error(Code::kInvalidArgument,
                   fmt::format("'{}' is not NAME=VALUE of git-config", Printable(setting)));
    }
    const git::ConfigEntry entry{*name, {setting.substr(sign + 1)}};
    QUORATE_TRY(git::CheckConfigValues(entry.name, entry.values));
    AppendValues(overlay->entries_, entry);
    hasher.Update(fmt::format("{}:{}", setting.size(), setting));
  }
  overlay->key_ = hasher.Finish().ToHex();
  return std::shared_ptr<const ConfigOverlay>(std::move(overlay));
}

void ConfigOverlay::AddTo(std::vector<git::ConfigEntry>& entries) const {
  for (const git::ConfigEntry& entry : entries_) {
    AppendValues(entries, entry);
  }
}

RepositoryHandle WithOverlay(RepositoryHandle repository,
                             std::shared_ptr<const ConfigOverlay> overlay) {
  return std::make_shared<OverlaidRepository>(std::move(repository), std::move(overlay));
}

const ConfigOverlay* OverlayOf(const cluster::Repository& repository) {
  const auto* const overlaid = WrappedRepository::Find<OverlaidRepository>(repository);
  return overlaid == nullptr ? nullptr : overlaid->overlay();
}

}  // namespace quorate::service
