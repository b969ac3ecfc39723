#include "server/serve/certificate_expiry.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

namespace quorate::server {
namespace {

// Issuers such as cert-manager renew when a third of the lifetime is left.
std::chrono::sys_seconds RenewalDue(const peer::CertificateTimes& times) {
  return times.expiry - std::clamp<std::chrono::seconds>((times.expiry - times.begin) / 4,
                                                         std::chrono::seconds(0),
                                                         std::chrono::weeks(2));
}

std::string_view WordsForUse(const std::string& use) {
  return use == "https" ? "HTTPS" : "other nodes";
}

}  // namespace

peer::CertificateEvents CertificateExpiry::EventsFor(const std::string& use) {
  return {.on_use = [this, use](const peer::CertificateTimes& times) { Set(use, times); },
          .on_refusal = [this, use](const std::string& reason) { SetRefusal(use, reason); }};
}

void CertificateExpiry::Set(const std::string& use, const peer::CertificateTimes& times) {
  metrics_
      .GetGauge("quorate_certificate_expiry_timestamp_seconds",
                "When a certificate that is in use expires.", {{"use", use}})
      .Set(static_cast<double>(times.expiry.time_since_epoch().count()));
  metrics_
      .GetGauge("quorate_certificate_renewal_timestamp_seconds",
                "When a certificate that is in use should have been renewed.", {{"use", use}})
      .Set(static_cast<double>(RenewalDue(times).time_since_epoch().count()));
  if (const std::optional<std::string> warning = WarningFor(use, times)) {
    logger_.Warn("certificate needs renewal", {{"use", use}, {"reason", "this node " + *warning}});
  }
  const MutexLock lock(mutex_);
  times_[use] = times;
  RefusedGauge(use).Set(refusals_.contains(use) ? 1 : 0);
}

void CertificateExpiry::SetRefusal(const std::string& use, const std::string& reason) {
  const MutexLock lock(mutex_);
  if (reason.empty()) {
    refusals_.erase(use);
  } else {
    refusals_[use] = reason;
  }
  RefusedGauge(use).Set(reason.empty() ? 0 : 1);
}

env::Gauge& CertificateExpiry::RefusedGauge(const std::string& use) {
  return metrics_.GetGauge("quorate_certificate_refused",
                           "1 while the files of a certificate cannot be used.", {{"use", use}});
}

cluster::Conditions CertificateExpiry::FindConditions() const {
  cluster::Conditions conditions;
  const MutexLock lock(mutex_);
  for (const auto& [use, reason] : refusals_) {
    // `certificate_refused`: A node cannot use the new files of a certificate, and keeps the former one.
    conditions.push_back({"certificate_refused", cluster::Severity::kError,
                          fmt::format("cannot use the files of its certificate for {}: {}",
                                      WordsForUse(use), reason),
                          "Correct the files. The node reads them again without a restart."});
  }
  for (const auto& [use, times] : times_) {
    if (std::optional<std::string> warning = WarningFor(use, times)) {
      // `certificate_expiring`: A certificate in use is due for its renewal, or has expired.
      conditions.push_back(
          {"certificate_expiring", cluster::Severity::kWarning, *std::move(warning),
           "Renew the certificate. The node reads the new files without a restart."});
    }
  }
  return conditions;
}

std::optional<std::string> CertificateExpiry::WarningFor(
    const std::string& use, const peer::CertificateTimes& times) const {
  const std::chrono::sys_seconds now(std::chrono::floor<std::chrono::seconds>(clock_.WallUnix()));
  if (now < RenewalDue(times)) {
    return std::nullopt;
  }
  return fmt::format(
      "uses a certificate for {} that {} at {:%Y-%m-%d %H:%M} UTC: replace its files",
      WordsForUse(use), now < times.expiry ? "expires" : "expired",
      fmt::gmtime(static_cast<std::time_t>(times.expiry.time_since_epoch().count())));
}

}  // namespace quorate::server
