#include "archive/contents/writer_conflict.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "archive/format/words.h"

namespace quorate::archive {
namespace {

constexpr std::array<std::string_view, 3> kWriterConflictStates = {"open", "over", "yielded"};

}  // namespace

Status WriterConflict::Describe() const {
  if (state == State::kOver) {
    return Ok();
  }
  return Error(Code::kInvalidArgument,
               state == State::kOpen ? "a second writer uses the target, probably a copy of this "
                                       "server. Stop it, or remove its [backup] target"
                                     : "this server is a second writer, and leaves the target to "
                                       "the server that was there first. To take it over, "
                                       "stop that server and restart this one");
}

std::string WriterConflict::Encode() const {
  return fmt::format("{} {} {}", kWriterConflictStates.at(static_cast<std::size_t>(state)), from,
                     until);
}

std::optional<WriterConflict> WriterConflict::Decode(std::string_view text) {
  const std::vector<std::string_view> words = WordsOf(text);
  if (words.size() < 3) {
    return std::nullopt;
  }
  const auto found = std::ranges::find(kWriterConflictStates, words[0]);
  const auto first = ParseNumber<std::int64_t>(words[1]);
  const auto last = ParseNumber<std::int64_t>(words[2]);
  if (found == kWriterConflictStates.end() || !first || !last) {
    return std::nullopt;
  }
  return WriterConflict{.state = static_cast<State>(found - kWriterConflictStates.begin()),
                        .from = *first,
                        .until = *last};
}

std::string TimelineKeyOf(const std::string& archive) {
  return "archive/timeline/" + archive;
}

std::string TimelineBegunKeyOf(const std::string& archive) {
  return "archive/timeline-begun/" + archive;
}

std::string WriterConflictKeyOf(const std::string& archive) {
  return "contested/" + archive;
}

// The absolute difference also covers a clock that was set back.
bool Writers::IsSettled(std::chrono::microseconds now_unix) const {
  return !writer_conflict ||
         (writer_conflict->state == WriterConflict::State::kOver &&
          std::chrono::abs(now_unix - std::chrono::microseconds(writer_conflict->until)) >=
              WriterConflict::kSettlesIn);
}

Result<Writers> ReadWriters(const txn::Snapshot& meta, const std::string& archive) {
  const std::string timeline = QUORATE_TRY(meta.FindKey(TimelineKeyOf(archive))).value_or("");
  const std::string writer_conflict =
      QUORATE_TRY(meta.FindKey(WriterConflictKeyOf(archive))).value_or("");
  const auto begun = ParseNumber<std::int64_t>(
      QUORATE_TRY(meta.FindKey(TimelineBegunKeyOf(archive))).value_or(""));
  return Writers{.timeline = ParseNumber<std::uint32_t>(timeline),
                 .writer_conflict = WriterConflict::Decode(writer_conflict),
                 .timeline_begun = std::chrono::microseconds(begun.value_or(0))};
}

}  // namespace quorate::archive
