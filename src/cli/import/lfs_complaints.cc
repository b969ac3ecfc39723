#include "cli/import/lfs_complaints.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <iterator>
#include <utility>

#include "cli/common/git_process.h"

namespace quorate::cli {
namespace {

constexpr std::string_view kLfsFetchSummary = "error: failed to fetch some objects";
constexpr std::string_view kLfsBatchFailure = "batch re";  // "request" or "response"

// Progress, and hints at a log that is deleted with the scratch folder.
bool IsLfsChatter(std::string_view line) {
  constexpr std::array<std::string_view, 5> kBeginnings = {
      "fetch: ", "Fetching reference ", "Errors logged to ", "Use `git lfs logs", kLfsFetchSummary};
  return std::ranges::any_of(kBeginnings,
                             [line](std::string_view one) { return line.starts_with(one); });
}

bool NamesAnLfsFile(std::string_view line) {
  constexpr int kIdDigits = 64;
  const auto is_among = [](char c, std::string_view digits) { return digits.contains(c); };
  return !line.starts_with(kLfsBatchFailure) &&
         std::search_n(line.begin(), line.end(), kIdDigits, std::string_view("0123456789abcdef"),
                       is_among) != line.end();
}

std::string WithoutUrlQueries(std::string_view line) {
  std::vector<std::string_view> words = Pieces(line, ' ');
  for (std::string_view& word : words) {
    word = word.substr(0, word.find('?', word.find("://")));
  }
  return fmt::format("{}", fmt::join(words, " "));
}

}  // namespace

int StatusInComplaint(std::string_view complaint) {
  for (const std::string_view word : Pieces(complaint, ' ')) {
    int status = 0;
    if (word.size() == 5 && word.front() == '[' && word.back() == ']' &&
        std::from_chars(&word[1], &word[4], status).ptr == &word[4]) {
      return status;
    }
  }
  if (complaint.contains("object not found")) {
    return 404;
  }
  return complaint.contains("Not Implemented") ? 501 : 0;
}

// git-lfs writes its summary only if it has got as far as the transfers.
LfsComplaints::LfsComplaints(std::string_view errors)
    : is_general_(!errors.empty() && !errors.contains(kLfsFetchSummary)) {
  constexpr std::size_t kLinesMax = 2000;
  for (const std::string_view line : Pieces(errors)) {
    is_general_ = is_general_ || JudgeLfsComplaint(line) == git::LfsFault::kServerFails;
    std::string shown = WithoutUrlQueries(line);
    std::vector<std::string>& kept = NamesAnLfsFile(shown) ? of_files_ : others_;
    if (!IsLfsChatter(line) && kept.size() < kLinesMax && std::ranges::count(kept, shown) == 0) {
      kept.push_back(std::move(shown));
    }
  }
}

std::string LfsComplaints::About(std::string_view id) const {
  constexpr std::size_t kComplaintBytesMax = 1000;
  std::vector<std::string> lines;
  std::ranges::copy_if(of_files_, std::back_inserter(lines),
                       [id](const std::string& line) { return line.contains(id); });
  if (lines.empty() || is_general_) {
    lines.insert(lines.end(), others_.begin(), others_.end());
  }
  return lines.empty() ? "git-lfs did not fetch it"
                       : fmt::format("{}", fmt::join(lines, "; ")).substr(0, kComplaintBytesMax);
}

git::LfsFault JudgeLfsComplaint(std::string_view complaint) {
  const int status = StatusInComplaint(complaint);
  return complaint.starts_with(kLfsBatchFailure) ? git::JudgeLfsBatch(status)
                                                 : git::JudgeLfsFile(status);
}

}  // namespace quorate::cli
