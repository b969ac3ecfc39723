// RunJob(): answers a request with the progress and the result of work that may take hours.
//
// The answer has status 200 and one JSON object a line, as docs/operating/api.md describes. The work
// ends early when the client leaves, the server stops, or the repository is deleted.
#pragma once

#include <functional>
#include <stop_token>
#include <string_view>

#include "base/result.h"
#include "http/common/json_answers.h"
#include "service/admission/admission.h"
#include "service/services.h"

namespace quorate::http {

struct JobHandle {
  std::stop_token cancelled;
  // Any thread. Shows a line to the client. One that ends with CR is shown only if no other line
  // follows for some seconds.
  std::function<void(std::string_view line)> on_step;
};

struct Job {
  service::RepositoryHandle repository;
  // Runs on the `git` pool and returns the result. After kUnavailable it runs again, until the job is
  // cancelled.
  std::function<Result<Json>(const JobHandle& job)> work;
  std::function<void()> afterwards{};  // On the same pool, when the answer is sent. May be null.
  service::WorkClass work_class = service::WorkClass::kJob;
  bool only_reads = false;
};

// REQUIRES: the body was read to its end.
Awaitable<void> RunJob(const service::Services& services, Exchange& exchange, Job job);

}  // namespace quorate::http
