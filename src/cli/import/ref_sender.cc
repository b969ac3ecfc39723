#include "cli/import/ref_sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "cli/common/git_process.h"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMovesInOnePush = 10'000;

std::uint64_t BytesOfObjects(const GitFolder& folder) {
  std::uint64_t bytes = 0;
  for (const fs::path& objects : folder.ObjectFolders()) {
    std::error_code error;
    for (fs::recursive_directory_iterator
             entry(objects, fs::directory_options::follow_directory_symlink, error),
         end;
         !error && entry != end; entry.increment(error)) {
      std::error_code is_folder;
      const std::uintmax_t size = entry->file_size(is_folder);
      bytes += is_folder ? 0 : size;
    }
  }
  return bytes;
}

}  // namespace

Result<Destination::Refusals> RefSender::Send(std::vector<RefMove> moves,
                                              const StoredRepository& stored) {
  refusals_.clear();
  is_unfinished_ = stored.import == StoredRepository::Import::kUnfinished;
  if (!moves.empty()) {
    QUORATE_TRY(FindCommonObjects(stored));
  }
  // What an earlier attempt has carried stays until the end, so that it is not sent again.
  const auto leftover = std::ranges::find_if(
      moves, [](const RefMove& move) { return move.name == kStepCarrier && move.new_id.empty(); });
  carried_ = leftover == moves.end() ? "" : leftover->old_id;
  if (leftover != moves.end()) {
    moves.erase(leftover);
  }
  SortForSending(moves, source_.listing.head);
  for (std::span<const RefMove> left = moves; !left.empty();) {
    const bool deletes = left.front().new_id.empty();
    const auto end =
        std::ranges::find(left, !deletes, [](const RefMove& move) { return move.new_id.empty(); });
    const std::span<const RefMove> part =
        left.first(std::min(static_cast<std::size_t>(end - left.begin()), kMovesInOnePush));
    QUORATE_TRY(deletes ? SendAtOnce(part) : SendInSteps(part));
    left = left.subspan(part.size());
  }
  if (!carried_.empty()) {
    const RefMove removal{.name = std::string(kStepCarrier), .old_id = carried_, .new_id = ""};
    QUORATE_TRY(SendAtOnce({&removal, 1}));
  }
  return std::exchange(refusals_, {});
}

Status RefSender::FindCommonObjects(const StoredRepository& stored) {
  common_.clear();
  std::vector<std::string> unknown;
  for (const auto& [name, ref] : stored.refs) {
    const auto same = source_.listing.refs.find(name);
    if (same != source_.listing.refs.end() && same->second == ref.id) {
      common_.insert(ref.id);
    } else if (!ref.id.empty()) {
      unknown.push_back(ref.id);
    }
  }
  const std::vector<std::string> types = QUORATE_TRY(source_.folder.TypesOf(unknown));
  for (std::size_t i = 0; i < unknown.size(); ++i) {
    if (types[i] != "missing") {
      common_.insert(unknown[i]);
    }
  }
  return Ok();
}

// Halves the references, and then the commits of a single one, until a part is small enough.
Status RefSender::SendInSteps(std::span<const RefMove> moves) {
  std::optional<Error> too_large;
  if (!QUORATE_TRY(IsLargerThanStep(moves))) {
    const std::uint64_t before = report_.bytes_sent;
    Status sent = SendAtOnce(moves);
    if (sent || sent.error().code() != Code::kResourceExhausted) {
      return sent;
    }
    too_large = sent.error();
    step_bytes_ = std::min(step_bytes_, (report_.bytes_sent - before) / 2);
  }
  if (moves.size() > 1) {
    const bool has_head = source_.listing.head == std::string(kSymbolicPrefix) + moves.front().name;
    const std::size_t first = has_head ? 1 : moves.size() / 2;
    QUORATE_TRY(SendInSteps(moves.first(first)));
    return SendInSteps(moves.subspan(first));
  }
  const std::optional<Step> step = QUORATE_TRY(FindStep(moves.front()));
  if (!step) {
    return too_large ? Status(*too_large) : SendAtOnce(moves);
  }
  return SendInTwo(moves.front(), *step);
}

Status RefSender::SendInTwo(const RefMove& move, const Step& step) {
  RefMove first{.name = move.name, .old_id = move.old_id, .new_id = step.commit};
  RefMove rest = move;
  if (step.is_on_the_way) {
    rest.old_id = step.commit;
  } else if (!is_unfinished_ && HiddenFromFetches(source_.hide_rules).Hides(move.name)) {
    return SendWithoutCarrier(move, "it would show hidden commits to clients");
  } else {
    first = {.name = std::string(kStepCarrier), .old_id = carried_, .new_id = step.commit};
  }
  QUORATE_TRY(SendInSteps({&first, 1}));
  if (!step.is_on_the_way && refusals_.contains(first.name)) {
    return SendWithoutCarrier(move, refusals_.extract(first.name).mapped());
  }
  return refusals_.contains(move.name) ? Ok() : SendInSteps({&rest, 1});
}

// A script may refuse only the name of the carrier, and take the reference itself.
Status RefSender::SendWithoutCarrier(const RefMove& move, const std::string& reason) {
  Status sent = SendAtOnce({&move, 1});
  if (sent || sent.error().code() != Code::kResourceExhausted) {
    return sent;
  }
  refusals_[move.name] =
      fmt::format("it is too large for one push, and its step on {}: {}", kStepCarrier, reason);
  return Ok();
}

Result<bool> RefSender::IsLargerThanStep(std::span<const RefMove> moves) {
  if (!source_bytes_) {
    source_bytes_ = BytesOfObjects(source_.folder);
  }
  if (*source_bytes_ <= step_bytes_) {
    return false;
  }
  const std::string usage = QUORATE_TRY(
      source_.folder.Run({"rev-list", "--objects", "--disk-usage", "--stdin"}, Revisions(moves)));
  std::uint64_t bytes = 0;
  std::from_chars(usage.data(), usage.data() + usage.size(), bytes);
  return bytes > step_bytes_;
}

// The middle of the first parents that the server lacks. If only a merge is left, one of its other parents.
Result<std::optional<RefSender::Step>> RefSender::FindStep(const RefMove& move) const {
  const std::string revisions = Revisions({&move, 1});
  const std::string line =
      QUORATE_TRY(source_.folder.Run({"rev-list", "--first-parent", "--stdin"}, revisions));
  if (const std::vector<std::string_view> commits = Pieces(line); commits.size() > 1) {
    const std::string middle(commits[commits.size() / 2]);
    return std::optional(Step{.commit = middle, .is_on_the_way = MayStopAt(move, middle)});
  }
  const std::string newest = QUORATE_TRY(
      source_.folder.Run({"rev-list", "--topo-order", "--max-count=2", "--stdin"}, revisions));
  const std::vector<std::string_view> commits = Pieces(newest);
  return commits.size() < 2 ? std::nullopt
                            : std::optional(Step{.commit = std::string(commits[1]),
                                                 .is_on_the_way = move.name == kStepCarrier});
}

// Each step of a fast-forward must be one. Clients must not see a tag halfway, because they keep the one that they fetch.
bool RefSender::MayStopAt(const RefMove& move, const std::string& commit) const {
  if (is_unfinished_ || move.name == kStepCarrier) {
    return true;
  }
  const auto follows_old = [&](const std::string& id) {
    return !move.old_id.empty() &&
           source_.folder.Run({"merge-base", "--is-ancestor", move.old_id, id}).has_value();
  };
  return !move.name.starts_with("refs/tags/") && (follows_old(commit) || !follows_old(move.new_id));
}

Status RefSender::SendAtOnce(std::span<const RefMove> moves) {
  const bool deletes = moves.front().new_id.empty();
  Destination::Refusals refused = QUORATE_TRY(
      deletes ? destination_.Push(moves, source_.format, nullptr) : PushWithPack(moves));
  // The carrier may go to and fro between attempts, which is no progress.
  const bool is_repeat =
      moves.front().name == kStepCarrier && !ever_carried_.insert(moves.front().new_id).second;
  steps_ += refused.size() < moves.size() && !is_repeat ? 1U : 0U;
  for (const RefMove& move : moves) {
    if (refused.contains(move.name)) {
      continue;
    }
    const auto goal = source_.listing.refs.find(move.name);
    const bool has_arrived =
        goal == source_.listing.refs.end() ? !IsCarrier(move.name) : goal->second == move.new_id;
    report_.refs_sent += has_arrived ? 1U : 0U;
    if (move.name == kStepCarrier) {
      carried_ = move.new_id;
    }
    if (!deletes) {
      common_.insert(move.new_id);
    }
  }
  refusals_.merge(refused);
  return Ok();
}

Result<Destination::Refusals> RefSender::PushWithPack(std::span<const RefMove> moves) {
  const auto packer = QUORATE_TRY(GitProcess::Start(source_.folder.Call(
      {"pack-objects", "--quiet", "--stdout", "--revs", "--thin", "--delta-base-offset"},
      Revisions(moves))));
  // Git may count and compress for minutes, for which the server would not keep a request open.
  std::string first = QUORATE_TRY(packer->Read());
  const ApiClient::NextPiece next = [&]() -> Result<std::string> {
    std::string piece = first.empty() ? QUORATE_TRY(packer->Read()) : std::exchange(first, {});
    if (piece.empty()) {
      return packer->Finish();
    }
    report_.bytes_sent += piece.size();
    progress_(fmt::format("{} sent, {} of {} references", MebibytesText(report_.bytes_sent),
                          report_.refs_sent, report_.refs));
    return piece;
  };
  return destination_.Push(moves, source_.format, next);
}

std::string RefSender::Revisions(std::span<const RefMove> moves) const {
  std::string lines;
  for (const RefMove& move : moves) {
    lines += move.new_id + "\n";
  }
  for (const std::string& id : common_) {
    lines += "^" + id + "\n";
  }
  return lines;
}

}  // namespace quorate::cli
