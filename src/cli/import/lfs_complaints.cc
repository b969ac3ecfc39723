#include "cli/import/lfs_complaints.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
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
  const auto is_among = [](char c, std::string_view digits) {
    return digits.find(c) != std::string_view::npos;
  };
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

// git-lfs writes its summary only if it has got as far as the transfers.
LfsComplaints::LfsComplaints(std::string_view errors)
    : is_general_(!errors.empty() && errors.find(kLfsFetchSummary) == std::string_view::npos) {
  constexpr std::size_t kLinesMax = 2000;
  for (const std::string_view line : Pieces(errors)) {
    is_general_ = is_general_ || (line.starts_with(kLfsBatchFailure) && !DeniesHavingIt(line));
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
  std::ranges::copy_if(of_files_, std::back_inserter(lines), [id](const std::string& line) {
    return line.find(id) != std::string::npos;
  });
  if (lines.empty() || is_general_) {
    lines.insert(lines.end(), others_.begin(), others_.end());
  }
  return lines.empty() ? "git-lfs did not fetch it"
                       : fmt::format("{}", fmt::join(lines, "; ")).substr(0, kComplaintBytesMax);
}

// A Git server without LFS also answers with 404.
bool DeniesHavingIt(std::string_view complaint) {
  constexpr std::array<std::string_view, 4> kDenials = {"[404]", "[410]", "object not found",
                                                        "Not Implemented"};
  return std::ranges::any_of(kDenials, [complaint](std::string_view denial) {
    return complaint.find(denial) != std::string_view::npos;
  });
}

}  // namespace quorate::cli
