// PushAnswer: writes the answer to a push. While the push runs, it sends progress, or empty packets
// if there is none. At the end it sends a report, or an error if the outcome is unknown.
//
// Runs on the connection's strand. Git shows a report, but never the text of a refused POST.
// Therefore every well-formed push is answered with 200, whatever its outcome.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/common/frontend.h"
#include "http/git/git_channel.h"
#include "service/push/push_session.h"

namespace quorate::http {

class PushAnswer final : public service::ProgressSink {
 public:
  PushAnswer(const Frontend& frontend, Exchange& exchange, GitChannel& channel,
             git::PushCapabilities capabilities);

  void OnNamed(std::string_view transaction) override;
  std::chrono::milliseconds period() const override;
  // Sends `progress`, or an empty packet if nothing was sent for a while. Sends nothing to a client
  // without side bands.
  Awaitable<Status> Tick(std::string_view progress) override;

  // Ends the answer.
  Awaitable<void> Send(std::string_view repository, const service::PushOutcome& outcome);

 private:
  std::string RenderReport(const service::PushOutcome& outcome) const;
  std::string RenderUnknown(std::string_view repository, const service::PushOutcome& outcome) const;

  const Frontend& frontend_;
  Exchange& exchange_;
  GitChannel& channel_;
  const git::PushCapabilities capabilities_;
  std::chrono::nanoseconds last_sent_;
};

}  // namespace quorate::http
