#include "server/serve/certificate_expiry.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <utility>

namespace quorate::server {

peer::CertificateEvents CertificateExpiry::EventsFor(const std::string& use) {
  return {.on_use = [this, use](const peer::CertificateTimes& times) { Set(use, times.expiry); }};
}

void CertificateExpiry::Set(const std::string& use, std::chrono::sys_seconds expiry) {
  metrics_
      .GetGauge("quorate_certificate_expiry_timestamp_seconds",
                "When a certificate that is in use expires.", {{"use", use}})
      .Set(static_cast<double>(expiry.time_since_epoch().count()));
  if (const std::optional<std::string> warning = WarningFor(use, expiry)) {
    logger_.Warn("certificate needs renewal", {{"use", use}, {"reason", "this node " + *warning}});
  }
  const MutexLock lock(mutex_);
  expiries_[use] = expiry;
}

std::vector<std::string> CertificateExpiry::Warnings() const {
  std::vector<std::string> warnings;
  const MutexLock lock(mutex_);
  for (const auto& [use, expiry] : expiries_) {
    if (std::optional<std::string> warning = WarningFor(use, expiry)) {
      warnings.push_back(*std::move(warning));
    }
  }
  return warnings;
}

std::optional<std::string> CertificateExpiry::WarningFor(const std::string& use,
                                                         std::chrono::sys_seconds expiry) const {
  const auto left =
      expiry.time_since_epoch() - std::chrono::floor<std::chrono::seconds>(clock_.WallUnix());
  if (left > std::chrono::weeks(2)) {
    return std::nullopt;
  }
  return fmt::format(
      "uses a certificate for {} that {} at {:%Y-%m-%d %H:%M} UTC: replace its files",
      use == "https" ? "HTTPS" : "other nodes", left.count() > 0 ? "expires" : "expired",
      fmt::gmtime(static_cast<std::time_t>(expiry.time_since_epoch().count())));
}

}  // namespace quorate::server
