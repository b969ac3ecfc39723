#include "archive/contents/contest.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "archive/format/words.h"

namespace quorate::archive {
namespace {

constexpr std::array<std::string_view, 3> kContestStates = {"open", "over", "yielded"};

}  // namespace

Status Contest::Describe() const {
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

std::string Contest::Encode() const {
  return fmt::format("{} {} {}", kContestStates.at(static_cast<std::size_t>(state)), from, until);
}

std::optional<Contest> Contest::Decode(std::string_view text) {
  const std::vector<std::string_view> words = WordsOf(text);
  if (words.size() < 3) {
    return std::nullopt;
  }
  const auto found = std::ranges::find(kContestStates, words[0]);
  const auto first = ParseNumber<std::int64_t>(words[1]);
  const auto last = ParseNumber<std::int64_t>(words[2]);
  if (found == kContestStates.end() || !first || !last) {
    return std::nullopt;
  }
  return Contest{
      .state = static_cast<State>(found - kContestStates.begin()), .from = *first, .until = *last};
}

std::string TimelineKeyOf(const std::string& archive) {
  return "archive/timeline/" + archive;
}

std::string TimelineBegunKeyOf(const std::string& archive) {
  return "archive/timeline-begun/" + archive;
}

std::string ContestKeyOf(const std::string& archive) {
  return "contested/" + archive;
}

// Also if the clock was set back.
bool Writers::IsSettled(std::chrono::microseconds now_unix) const {
  return !contest || (contest->state == Contest::State::kOver &&
                      std::chrono::abs(now_unix - std::chrono::microseconds(contest->until)) >=
                          Contest::kSettlesIn);
}

Result<Writers> ReadWriters(const txn::Snapshot& meta, const std::string& archive) {
  const std::string timeline = QUORATE_TRY(meta.FindKey(TimelineKeyOf(archive))).value_or("");
  const std::string contest = QUORATE_TRY(meta.FindKey(ContestKeyOf(archive))).value_or("");
  const auto begun = ParseNumber<std::int64_t>(
      QUORATE_TRY(meta.FindKey(TimelineBegunKeyOf(archive))).value_or(""));
  return Writers{.timeline = ParseNumber<std::uint32_t>(timeline),
                 .contest = Contest::Decode(contest),
                 .timeline_begun = std::chrono::microseconds(begun.value_or(0))};
}

}  // namespace quorate::archive
