#include "service/forwarder.h"

#include "net/hop.h"

namespace quorate::service {

Awaitable<Status> Forwarder::Run() {
  Status last = Ok();
  for (;;) {
    Result<cluster::Referral> referral = co_await Refer();
    if (!referral) {
      co_return begun_ ? last : Status(std::move(referral).error());
    }
    const NodeId node = referral->node;
    Status answered = co_await SendTo(std::move(*referral));
    if (answered) {
      co_return answered;
    }
    const Code code = answered.error().code();
    policy_.NoteFailure(code);
    // The client hears of the attempt that may have committed.
    if (last || last.error().code() != Code::kOutcomeUnknown) {
      last = Error(policy_.Outcome(code), answered.error().message());
    }
    if (!policy_.MayRepeat(code) || !CanResend()) {
      co_return last;
    }
    logger_.Warn("request not answered by another node",
                 {{"node", node.value}, {"reason", answered.error().message()}});
    failed_.push_back(node);
  }
}

Awaitable<Result<cluster::Referral>> Forwarder::Refer() {
  auto start = [this](Callback<Result<cluster::Referral>> done) {
    elsewhere_.Refer(client_, failed_, std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<cluster::Referral>>(std::move(start));
}

}  // namespace quorate::service
