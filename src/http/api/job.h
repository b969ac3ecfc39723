// RunJob(): answers a request with the progress and the result of work that may take hours.
//
// The answer has status 200 and one JSON object a line, as docs/openapi.yaml describes. A client that accepts
// only application/json gets no progress, and then the result or the error like that of any other route. The work
// ends early when the client leaves, the server stops, or the repository is deleted.
#pragma once

#include <chrono>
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
  // Any thread. This attempt has done work that no earlier one did, so their failures stop counting.
  std::function<void()> on_progress;
};

struct Job {
  service::RepositoryHandle repository;
  // Runs on the `git` pool and returns the result. After kUnavailable it runs again, until the job is
  // cancelled or JobStall ends it.
  std::function<Result<Json>(const JobHandle& job)> work;
  // On the same pool, when the work has failed for the last time and the server goes on. Returns the error to send. May be null.
  std::function<Error(const Error& last)> after_failure{};
  std::function<void()> afterwards{};  // On the same pool, when the answer is sent. May be null.
  service::WorkClass work_class = service::WorkClass::kJob;
  bool only_reads = false;
};

// JobStall adds up for how long the attempts of a job have failed without progress.
class JobStall {
 public:
  static constexpr std::chrono::minutes kMax{10};

  // An attempt has failed, `time` after the previous one. Returns whether to try again.
  bool AddFailure(std::chrono::nanoseconds time, bool has_progressed);

 private:
  std::chrono::nanoseconds stalled_{0};
};

// REQUIRES: the body was read to its end.
Awaitable<void> RunJob(const service::Services& services, Exchange& exchange, Job job);

}  // namespace quorate::http
