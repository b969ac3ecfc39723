// CertificateExpiry reports when the certificates that are in use expire: in a metric, in the log and in the status.
//
// Safe from any thread.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "peer/tls_options.h"

namespace quorate::server {

class CertificateExpiry {
 public:
  // All outlive it.
  CertificateExpiry(const env::Clock& clock, env::Logger& logger, env::Metrics& metrics)
      : clock_(clock), logger_(logger), metrics_(metrics) {}

  // `use` is "https" or "peer". The result refers to this object.
  peer::CertificateEvents EventsFor(const std::string& use);

  // For each certificate that has expired, or will within two weeks: a sentence without its subject, the node.
  std::vector<std::string> Warnings() const;

 private:
  void Set(const std::string& use, std::chrono::sys_seconds expiry);
  std::optional<std::string> WarningFor(const std::string& use,
                                        std::chrono::sys_seconds expiry) const;

  const env::Clock& clock_;
  env::Logger& logger_;
  env::Metrics& metrics_;
  mutable Mutex mutex_;
  std::map<std::string, std::chrono::sys_seconds> expiries_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::server
