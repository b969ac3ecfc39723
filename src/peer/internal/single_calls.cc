#include "peer/internal/single_calls.h"

#include <utility>

#include "peer/internal/dial.h"
#include "peer/refusal.h"

namespace quorate::peer::internal {

void SingleCalls::Call(std::string address, CallRequest request,
                       Callback<Result<Links::Answer>> done) {
  const auto one = std::make_shared<One>();
  const Strand strand = core_.NewStrand();
  one->caller =
      std::make_shared<Caller>(std::make_shared<Connection>(strand, core_.LimitsOf(std::nullopt),
                                                            core_.metrics.of(std::nullopt)),
                               core_.metrics);
  one->address = std::move(address);
  {
    const MutexLock lock(mutex_);
    calls_.insert(one);
  }
  // The empty queue of a new connection takes the call.
  (void)one->caller->Call(std::move(request), [one = one.get(), done = std::move(done)](
                                                  Result<std::string> result) mutable {
    one->caller->connection().Close("the call has ended");
    if (result) {
      std::move(done)(Links::Answer{.from = one->other, .bytes = *std::move(result)});
    } else {
      std::move(done)(std::move(result).error());
    }
  });
  Spawn(strand, [this, one] { return Run(one); });
}

Awaitable<void> SingleCalls::Run(std::shared_ptr<One> one) {
  Result<Dialed> dialed = co_await Dial(core_, one->caller->connection().strand(), one->address,
                                        core_.tls(), std::nullopt, NodeId{}, /*patient=*/true);
  if (dialed) {
    one->other = std::move(dialed->other);
    co_await one->caller->Run(dialed->socket, [&one](const Frame& frame) {
      if (Result<Hello> hello = DecodeHello(frame)) {
        one->other = std::move(hello->identity);
      }
    });
    one->caller->End(Error(Code::kUnavailable, one->caller->connection().reason()));
  } else if (dialed.error().code() == Code::kInvalidArgument) {
    one->caller->End(dialed.error());
  } else {
    const bool is_closed = dialed.error().code() == Code::kNotFound;
    one->caller->End(Error(Code::kUnavailable, dialed.error().message())
                         .WithDetail(is_closed ? std::make_shared<ClosedPort>() : nullptr));
  }
  const MutexLock lock(mutex_);
  calls_.erase(one);
}

void SingleCalls::EndCalls() {
  std::set<std::shared_ptr<One>> calls;
  {
    const MutexLock lock(mutex_);
    calls = calls_;
  }
  for (const auto& one : calls) {
    one->caller->End(Error(Code::kUnavailable, "this node is stopping"));
  }
}

}  // namespace quorate::peer::internal
