#include "txn/internal/apply/consumer_gauges.h"

#include <cstdint>

#include "txn/consumer.h"

namespace quorate::txn::internal {
namespace {

constexpr const char* kLagGauge = "quorate_consumer_lag_entries";

}  // namespace

ConsumerGauges::ConsumerGauges(PartitionId partition, env::Metrics& metrics)
    : partition_(partition), metrics_(metrics) {
}

ConsumerGauges::~ConsumerGauges() {
  Close();
}

void ConsumerGauges::Close() {
  const MutexLock lock(mutex_);
  closed_ = true;
  Show({});
}

Status ConsumerGauges::Update(const Snapshot& snapshot) {
  std::map<std::string, std::uint64_t> lags;
  for (const Consumer& consumer : QUORATE_TRY(ListConsumers(snapshot))) {
    // If several repositories of the partition have a consumer of this name, the first one counts.
    lags.emplace(consumer.name, QUORATE_TRY(LagOf(consumer, snapshot)));
  }
  if (const MutexLock lock(mutex_); !closed_) {
    Show(lags);
  }
  return Ok();
}

void ConsumerGauges::Show(const std::map<std::string, std::uint64_t>& lags) {
  const auto labels = [this](const std::string& name) {
    return env::Labels{{"partition", std::to_string(partition_.value)}, {"consumer", name}};
  };
  for (const auto& [name, lag] : lags) {
    env::Gauge*& gauge = gauges_[name];
    if (gauge == nullptr) {
      gauge = &metrics_.GetGauge(kLagGauge, "Entries that a consumer has not acknowledged.",
                                 labels(name));
    }
    gauge->Set(static_cast<double>(lag));
  }
  std::erase_if(gauges_, [&](const auto& named) {
    const bool gone = !lags.contains(named.first);
    if (gone) {
      metrics_.RemoveGauge(kLagGauge, labels(named.first));
    }
    return gone;
  });
}

}  // namespace quorate::txn::internal
