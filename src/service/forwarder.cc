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
    const bool is_signed = referral->is_signed;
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
    if (is_signed && !accepted_) {
      continue;
    }
    logger_.Warn("request not answered by another node",
                 {{"node", node.value}, {"reason", answered.error().message()}});
    failed_.push_back(node);
  }
}

void Forwarder::NoteAccepted(NodeId leader) {
  accepted_ = true;
  elsewhere_.NoteLeader(leader);
}

Awaitable<Result<cluster::Referral>> Forwarder::Refer() {
  if (std::exchange(is_first_, false) && policy_.effect() != Effect::kWrites) {
    if (std::optional<cluster::Referral> referral =
            elsewhere_.ReferAtOnce(client_, PreferenceFor(policy_.effect()))) {
      co_return *std::move(referral);
    }
  }
  auto start = [this](Callback<Result<cluster::Referral>> done) {
    elsewhere_.Refer(client_, PreferenceFor(policy_.effect()), failed_, std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<cluster::Referral>>(std::move(start));
}

}  // namespace quorate::service
