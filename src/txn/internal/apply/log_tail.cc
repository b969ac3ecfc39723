#include "txn/internal/apply/log_tail.h"

#include "txn/entry_packs.h"

namespace quorate::txn::internal {

Lsn LogTail::Before(Lsn last) {
  if (!Count(last)) {
    counted_ = {.lsn = last, .total = 0};
    marks_ = {counted_};
  }
  while (marks_.size() > 1 && counted_.total - marks_[1].total >= bytes_) {
    marks_.pop_front();
  }
  return counted_.total - marks_.front().total >= bytes_ ? marks_.front().lsn : Lsn{};
}

Status LogTail::Count(Lsn last) {
  if (marks_.empty()) {
    counted_.lsn = QUORATE_TRY(logs_.FindTruncated(storage_id_)).lsn;
    marks_.push_back(counted_);
  }
  if (last <= counted_.lsn) {
    return Ok();
  }
  return logs_.ForEachSize(storage_id_, counted_.lsn.Next(), last.Next(),
                           [&](std::size_t bytes, std::string_view data) {
                             counted_ = {.lsn = counted_.lsn.Next(),
                                         .total = counted_.total + bytes + SideBytesOfEntry(data)};
                             if (counted_.total - marks_.back().total > bytes_ / 16) {
                               marks_.push_back(counted_);
                             }
                           });
}

}  // namespace quorate::txn::internal
