// CertificateExpiry reports when the certificates in use expire, and why new files are not in use: in metrics, in the
// log and in the status.
//
// Safe from any thread.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "cluster/common/condition.h"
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

  // Returns a condition for each certificate whose files the node has refused, and for each one with less than two weeks
  // and less than a quarter of its lifetime left.
  cluster::Conditions FindConditions() const;

 private:
  void Set(const std::string& use, const peer::CertificateTimes& times);
  void SetRefusal(const std::string& use, const std::string& reason);
  env::Gauge& RefusedGauge(const std::string& use);
  std::optional<std::string> WarningFor(const std::string& use,
                                        const peer::CertificateTimes& times) const;

  const env::Clock& clock_;
  env::Logger& logger_;
  env::Metrics& metrics_;
  mutable Mutex mutex_;
  std::map<std::string, peer::CertificateTimes> times_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::string> refusals_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::server
