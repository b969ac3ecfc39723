#include "kv/internal/wal_validator.h"

#include <algorithm>

#include "kv/internal/wal_tear.h"

namespace quorate::kv::internal {

void WalValidator::Add(std::string_view block) {
  std::string_view rest = block;
  if (verdict_.end == WalEnd::kIntact) {
    rest = ReadGoodRecords(block);
  }
  if (verdict_.end == WalEnd::kTorn) {
    SearchForRecords(block, rest);
  }
  read_ += block.size();
}

// Returns the rest of the block from the first bad place on.
std::string_view WalValidator::ReadGoodRecords(std::string_view block) {
  const bool ends_file = block.size() < kWalBlockBytes;
  std::string_view rest = block;
  while (rest.size() >= kWalHeaderBytes || (ends_file && !rest.empty())) {
    const std::size_t at = block.size() - rest.size();
    const std::optional<Fragment> fragment = ParseFragment(rest);
    if (!fragment || !record_.Expects(fragment->type)) {
      const bool torn = !fragment && IsTorn(block, at, ends_file);
      verdict_.end = torn ? WalEnd::kTorn : WalEnd::kChanged;
      record_.Drop();
      return rest;
    }
    if (record_.Add(*fragment)) {
      TakeGoodRecord(read_ + at + fragment->bytes());
    }
    rest.remove_prefix(fragment->bytes());
  }
  return {};
}

void WalValidator::TakeGoodRecord(std::uint64_t end) {
  verdict_.good_bytes = end;
  verdict_.next_sequence = record_.next_sequence();
  marked_ = marked_ || marker_.Find(record_.end()).has_value();
}

// After a bad place sizes cannot be trusted, so a record may begin at any byte.
void WalValidator::SearchForRecords(std::string_view block, std::string_view rest) {
  while (rest.size() >= kWalHeaderBytes) {
    const std::optional<Fragment> fragment =
        MayBeRecord(block, rest) ? ParseFragment(rest) : std::nullopt;
    if (!fragment || !record_.Expects(fragment->type)) {
      record_.Drop();
      rest.remove_prefix(1);
      continue;
    }
    if (record_.Add(*fragment)) {
      TakeRecordBehind();
    }
    rest.remove_prefix(fragment->bytes());
  }
}

// A cheap test before the checksum. Each change takes more than a byte, which bounds the sequence
// number that a record after the bad place can have.
bool WalValidator::MayBeRecord(std::string_view block, std::string_view rest) const {
  if (record_.begun()) {
    return true;
  }
  constexpr std::size_t kSequenceEnd = kWalHeaderBytes + 8;
  if (rest.size() < kSequenceEnd) {
    return false;
  }
  const std::uint64_t sequence = SequenceOfBatch(rest.substr(kWalHeaderBytes));
  const std::uint64_t bytes = read_ + block.size() - rest.size() - verdict_.good_bytes;
  return verdict_.next_sequence
             ? sequence >= *verdict_.next_sequence && sequence - *verdict_.next_sequence <= bytes
             : sequence >> 56 == 0;
}

void WalValidator::TakeRecordBehind() {
  const std::optional<std::uint64_t> synced = marker_.Find(record_.end());
  marked_ = marked_ || synced.has_value();
  synced_ = std::max(synced_, synced.value_or(0));
  first_behind_ = first_behind_.value_or(record_.sequence());
}

WalVerdict WalValidator::Finish() {
  if (verdict_.end == WalEnd::kIntact && record_.begun()) {
    verdict_.end = WalEnd::kTorn;  // The file ends between two fragments.
  }
  if (verdict_.end == WalEnd::kTorn && first_behind_) {
    // Without a record before the bad place, the number of the first missing change is unknown. It
    // is below that of the first good record.
    const std::uint64_t missing = verdict_.next_sequence.value_or(*first_behind_);
    // In a log without markers, a sync may have confirmed a record after the bad place.
    const bool confirmed = !marked_ || synced_ >= missing;
    verdict_.end = confirmed ? WalEnd::kLost : WalEnd::kTorn;
  }
  return verdict_;
}

}  // namespace quorate::kv::internal
