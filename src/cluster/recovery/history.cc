#include "cluster/recovery/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <iterator>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "txn/stored_replica.h"

namespace quorate::cluster {
namespace {

const HistoryMark* FindMark(const ReplicaHistory& history, Lsn lsn) {
  const auto found = std::ranges::lower_bound(history.marks, lsn, {}, &HistoryMark::lsn);
  return found != history.marks.end() && found->lsn == lsn ? &*found : nullptr;
}

}  // namespace

HistoryMark ReplicaHistory::NewestUpTo(Lsn lsn) const {
  const auto after = std::ranges::upper_bound(marks, lsn, {}, &HistoryMark::lsn);
  return after == marks.begin() ? HistoryMark() : *std::prev(after);
}

Containment Contains(const ReplicaHistory& holder, const ReplicaHistory& other, Lsn lsn) {
  const HistoryMark newest = other.NewestUpTo(lsn);
  if (newest.lsn == Lsn{}) {
    return Containment::kYes;
  }
  if (const HistoryMark* const own = FindMark(holder, newest.lsn)) {
    return *own == newest ? Containment::kYes : Containment::kNo;
  }
  const auto differs = [&](const HistoryMark& mark) {
    const HistoryMark* const own = mark.lsn < newest.lsn ? FindMark(holder, mark.lsn) : nullptr;
    return own != nullptr && *own != mark;
  };
  return newest.lsn >= holder.complete_from || std::ranges::any_of(other.marks, differs)
             ? Containment::kNo
             : Containment::kUnknown;
}

Status HistoryReader::AddApplied(const txn::Snapshot& state) {
  history_.complete_from = state.TransactionsKnownFrom();
  return txn::ForEachTransactionId(
      state, [this](std::string_view id, const txn::CommittedTransaction& one) { Add(id, one); });
}

void HistoryReader::Add(std::string_view id, const txn::CommittedTransaction& transaction) {
  std::string bytes(id);
  AppendBigEndian64(bytes, static_cast<std::uint64_t>(transaction.time_unix_micros));
  history_.marks.push_back(
      {.lsn = transaction.lsn,
       .hash = static_cast<std::uint32_t>(ReadBigEndian64(Sha256(bytes).view()))});
  if (transaction.lsn > newest_) {
    newest_ = transaction.lsn;
    history_.changed_unix_micros = transaction.time_unix_micros;
    history_.changed_by = transaction.actor;
  }
}

// Older marks stay at multiples of a power of two, so that replicas at different positions keep the same ones.
ReplicaHistory HistoryReader::Finish(Lsn committed, std::size_t complete) && {
  std::ranges::sort(history_.marks, {}, &HistoryMark::lsn);
  history_.committed = committed;
  const Lsn newest_committed = history_.NewestUpTo(committed).lsn;
  const std::vector<HistoryMark> all = std::exchange(history_.marks, {});
  std::size_t newer = all.size();
  for (const HistoryMark& mark : all) {
    const std::size_t step = std::bit_ceil(--newer / complete + 1);
    if (mark.lsn >= newest_committed || mark.lsn.value % step == 0) {
      history_.marks.push_back(mark);
    } else {
      history_.complete_from = std::max(history_.complete_from, mark.lsn.Next());
    }
  }
  return std::move(history_);
}

Result<Containment> HasApplied(const txn::Snapshot& state, HistoryMark mark) {
  HistoryReader reader;
  QUORATE_TRY(reader.AddApplied(state));
  return Contains(std::move(reader).Finish(state.lsn(), std::numeric_limits<std::size_t>::max()),
                  {.marks = {mark}}, mark.lsn);
}

std::string EncodeMarks(const std::vector<HistoryMark>& marks) {
  std::string text;
  for (const HistoryMark& mark : marks) {
    text += fmt::format("{}{:x}:{:x}", text.empty() ? "" : " ", mark.lsn.value, mark.hash);
  }
  return text;
}

Result<std::vector<HistoryMark>> DecodeMarks(std::string_view text) {
  const auto take = [&text](auto& number, char separator) {
    const std::string_view digits = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), digits.size() + 1));
    const char* const end = digits.data() + digits.size();
    const auto parsed = std::from_chars(digits.data(), end, number, 16);
    return parsed.ec == std::errc() && parsed.ptr == end;
  };
  std::vector<HistoryMark> marks;
  while (!text.empty()) {
    HistoryMark mark;
    if (!take(mark.lsn.value, ':') || !take(mark.hash, ' ') ||
        (!marks.empty() && mark.lsn <= marks.back().lsn)) {
      return Error(Code::kInvalidArgument, "has a damaged history");
    }
    marks.push_back(mark);
  }
  return marks;
}

}  // namespace quorate::cluster
