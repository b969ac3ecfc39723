// ReportOverdue() sets the metric that shows whether background jobs finish in time.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>

#include "env/metrics.h"

namespace quorate::cluster {

// `overdue` is negative if the next job of this kind is not due yet.
inline void ReportOverdue(env::Metrics& metrics, const std::string& kind,
                          std::chrono::duration<double> overdue) {
  metrics
      .GetGauge("quorate_job_overdue_seconds",
                "Seconds since the most overdue job of each kind on this node was due.",
                {{"kind", kind}})
      .Set(std::max(0.0, overdue.count()));
}

}  // namespace quorate::cluster
