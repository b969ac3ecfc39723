#include "http/git/push_answer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "git/protocol/pkt_line.h"
#include "http/common/forward.h"
#include "http/common/text_answers.h"

namespace quorate::http {
namespace {

constexpr std::string_view kLsnHeader = "Quorate-Lsn";
constexpr std::chrono::milliseconds kProgressPeriod{1000};

}  // namespace

PushAnswer::PushAnswer(const Frontend& frontend, Exchange& exchange, GitChannel& channel,
                       git::PushCapabilities capabilities)
    : frontend_(frontend),
      exchange_(exchange),
      channel_(channel),
      capabilities_(std::move(capabilities)),
      last_sent_(frontend.services.deps.clock.Monotonic()) {
}

// Every answer carries the transaction id, so that the client can query the outcome later.
void PushAnswer::OnNamed(std::string_view transaction) {
  exchange_.response().AddHeader(kTransactionHeader, HexEncode(transaction));
}

std::chrono::milliseconds PushAnswer::period() const {
  return std::min(frontend_.options.keepalive_period, kProgressPeriod);
}

Awaitable<Status> PushAnswer::Tick(std::string_view progress) {
  if (!capabilities_.side_band_64k) {
    co_return Ok();
  }
  std::string bytes;
  if (!capabilities_.quiet) {
    git::AppendSideband(bytes, git::Band::kProgress, progress);
  }
  const std::chrono::nanoseconds now = frontend_.services.deps.clock.Monotonic();
  if (bytes.empty() && now - last_sent_ < frontend_.options.keepalive_period) {
    co_return Ok();
  }
  if (bytes.empty()) {
    git::AppendKeepalive(bytes);
  }
  last_sent_ = now;
  co_return co_await channel_.Write(bytes);
}

Awaitable<void> PushAnswer::Send(std::string_view repository, const service::PushOutcome& outcome) {
  if (!outcome.report && outcome.report.error().code() != Code::kOutcomeUnknown) {
    exchange_.response().CloseAfterwards();
    if (!channel_.started()) {
      co_await SendText(exchange_, 400, outcome.report.error().message());
    }
    co_return;
  }
  if (outcome.lsn != Lsn{} && !channel_.started()) {
    exchange_.response().AddHeader(kLsnHeader, std::to_string(outcome.lsn.value));
  }
  const std::string bytes =
      outcome.report ? RenderReport(outcome) : RenderUnknown(repository, outcome);
  const Status sent = co_await channel_.Finish(bytes);
  static_cast<void>(sent);  // A client that left needs no answer.
}

std::string PushAnswer::RenderReport(const service::PushOutcome& outcome) const {
  std::string bytes;
  if (capabilities_.side_band_64k) {
    if (!capabilities_.quiet) {
      git::AppendSideband(bytes, git::Band::kProgress, outcome.progress);
    }
    git::AppendSideband(bytes, git::Band::kProgress, outcome.messages);
  }
  return bytes + git::RenderPushReport(capabilities_, *outcome.report);
}

std::string PushAnswer::RenderUnknown(std::string_view repository,
                                      const service::PushOutcome& outcome) const {
  const std::string id = HexEncode(outcome.transaction);
  std::string bytes;
  if (capabilities_.side_band_64k) {
    git::AppendSideband(
        bytes, git::Band::kProgress,
        fmt::format("hint: quorate repo txn {} {} shows its outcome\n", repository, id));
  }
  return bytes + git::RenderPushFailure(capabilities_,
                                        fmt::format("outcome unknown: {}; ask for transaction {}",
                                                    outcome.report.error().message(), id));
}

}  // namespace quorate::http
