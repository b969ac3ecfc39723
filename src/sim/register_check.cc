#include "sim/register_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace quorate::sim {
namespace {

std::uint64_t PlaceOf(const std::optional<std::string>& value) {
  return value ? std::strtoull(value->c_str(), nullptr, 10) : 0;
}

}  // namespace

std::uint64_t RegisterCheck::floor() const {
  const std::lock_guard lock(mutex_);
  return floor_;
}

RegisterCheck::Complaint RegisterCheck::OnRead(std::uint64_t floor,
                                               const std::optional<std::string>& value) {
  const std::lock_guard lock(mutex_);
  if (PlaceOf(value) < floor) {
    return fmt::format("a read returned '{}', but '{}' was known when it began",
                       value.value_or("nothing"), values_[floor]);
  }
  return value ? Settle(*value) : std::nullopt;
}

std::string RegisterCheck::Next(const std::optional<std::string>& before) {
  const std::lock_guard lock(mutex_);
  return fmt::format("{} {}", PlaceOf(before) + 1, ++last_token_);
}

RegisterCheck::Complaint RegisterCheck::OnAcknowledged(const std::string& value) {
  const std::lock_guard lock(mutex_);
  return Settle(value);
}

RegisterCheck::Complaint RegisterCheck::OnRefused(const std::string& value) {
  const std::lock_guard lock(mutex_);
  refused_.insert(value);
  const auto there = values_.find(PlaceOf(value));
  return there != values_.end() && there->second == value
             ? std::optional(fmt::format("the write of '{}' was refused, but it was read", value))
             : std::nullopt;
}

void RegisterCheck::Forget() {
  const std::lock_guard lock(mutex_);
  floor_ = 0;
  values_.clear();
  refused_.clear();
}

// REQUIRES: mutex_. The value is committed.
RegisterCheck::Complaint RegisterCheck::Settle(const std::string& value) {
  const std::uint64_t place = PlaceOf(value);
  const std::string& there = values_.try_emplace(place, value).first->second;
  if (there != value) {
    return fmt::format("'{}' and '{}' were both committed at one place", there, value);
  }
  if (refused_.contains(value)) {
    return fmt::format("'{}' is committed, but its write was refused", value);
  }
  floor_ = std::max(floor_, place);
  return std::nullopt;
}

}  // namespace quorate::sim
