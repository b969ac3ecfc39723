// The metrics of one class of tasks.
#pragma once

#include <string>

#include "env/metrics.h"

namespace quorate::env {

struct QueueMetrics {
  QueueMetrics(Metrics& metrics, const std::string& name)
      : running(metrics.GetGauge("quorate_tasks_running", "Tasks that run.", {{"class", name}})),
        waiting(metrics.GetGauge("quorate_tasks_waiting", "Tasks that wait for a thread.",
                                 {{"class", name}})),
        started(metrics.GetCounter("quorate_tasks_started_total", "Tasks that have started.",
                                   {{"class", name}})),
        wait_seconds(metrics.GetCounter("quorate_tasks_wait_seconds_total",
                                        "Time that started tasks have waited.",
                                        {{"class", name}})) {}

  Gauge& running;
  Gauge& waiting;
  Counter& started;
  Counter& wait_seconds;
};

}  // namespace quorate::env
