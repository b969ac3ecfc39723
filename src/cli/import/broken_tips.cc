#include "cli/import/broken_tips.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "cli/common/git_process.h"

namespace quorate::cli {
namespace {

// Halves the tips until it has the broken ones. Each walk leaves out history that an earlier one has found sound.
class BrokenTipSearch {
 public:
  using Ids = std::span<const std::string_view>;

  BrokenTipSearch(const GitFolder& folder, const CheckRevisions& check, Ids tips)
      : folder_(folder), check_(check), tips_(tips) {}

  // Returns the reason for each broken id. The first tip should have most of the history.
  std::map<std::string_view, std::string> Run() {
    if (!tips_.empty()) {
      Search(tips_.first(1), /*has_broken=*/false);
      Search(tips_.subspan(1), /*has_broken=*/false);
    }
    return broken_;
  }

 private:
  // `has_broken` saves the walk that would only confirm it.
  void Search(Ids given, bool has_broken) {
    std::vector<std::string_view> open(given.begin(), given.end());
    std::erase_if(open, [this](std::string_view id) { return broken_.contains(id); });
    if (open.size() == 1) {
      if (const Status walked = Walk(open); !walked) {
        broken_.emplace(open.front(), walked.error().message());
        // After a failure the search meets the other tips one by one.
        static_cast<void>(MarkTipsWithSameFlaw(open));
      }
    } else if (!open.empty() && (has_broken || !Walk(open))) {
      const std::size_t before = broken_.size();
      Search(Ids(open).first(open.size() / 2), /*has_broken=*/false);
      Search(Ids(open).subspan(open.size() / 2), broken_.size() == before);
    }
  }

  // One lost object of an old commit may break thousands of references.
  Status MarkTipsWithSameFlaw(Ids tip) {
    const std::string history = QUORATE_TRY(
        folder_.Run({"rev-list", "--topo-order", "--reverse", "--stdin"}, Revisions(tip)));
    const std::vector<std::string_view> commits = Pieces(history);
    if (commits.size() < 2) {
      return Ok();
    }
    Ids oldest = commits;
    while (oldest.size() > 1) {
      const Ids half = oldest.first(oldest.size() / 2);
      oldest = Walk(half) ? oldest.subspan(half.size()) : half;
    }
    const Status flaw = Walk(oldest);
    return flaw ? Ok() : MarkDescendants(oldest.front(), flaw.error().message());
  }

  Status MarkDescendants(std::string_view commit, const std::string& reason) {
    const std::string listed = QUORATE_TRY(folder_.Run(
        {"rev-list", "--ancestry-path", "^" + std::string(commit), "--stdin"}, Lines(tips_, "\n")));
    const std::vector<std::string_view> later = Pieces(listed);
    std::set<std::string_view> flawed(later.begin(), later.end());
    flawed.insert(commit);
    const std::string peeled = QUORATE_TRY(folder_.Run(
        {"cat-file", "--buffer", "--batch-check=%(objectname)"}, Lines(tips_, "^{}\n")));
    const std::vector<std::string_view> targets = Pieces(peeled);
    for (std::size_t i = 0; i < std::min(tips_.size(), targets.size()); ++i) {
      if (flawed.contains(targets[i])) {
        broken_.emplace(tips_[i], reason);
      }
    }
    return Ok();
  }

  // Git reads each excluded commit, so only the first and the latest ones are kept.
  Status Walk(Ids ids) {
    constexpr std::ptrdiff_t kKeptAtEachEnd = 64;
    QUORATE_TRY(check_(Revisions(ids)));
    sound_.insert(sound_.end(), ids.begin(), ids.end());
    if (std::ssize(sound_) > 2 * kKeptAtEachEnd) {
      sound_.erase(sound_.begin() + kKeptAtEachEnd, sound_.end() - kKeptAtEachEnd);
    }
    return Ok();
  }

  std::string Revisions(Ids ids) const {
    std::string lines = Lines(ids, "\n");
    for (const std::string& id : sound_) {
      lines += "^" + id + "\n";
    }
    return lines;
  }

  static std::string Lines(Ids ids, std::string_view end) {
    std::string lines;
    for (const std::string_view id : ids) {
      lines.append(id).append(end);
    }
    return lines;
  }

  const GitFolder& folder_;
  const CheckRevisions& check_;
  const Ids tips_;
  std::vector<std::string> sound_;
  std::map<std::string_view, std::string> broken_;
};

}  // namespace

void SkipBrokenTips(const GitFolder& folder, const CheckRevisions& check, RefListing& listing) {
  const RefIds tips = listing.Tips();
  std::vector<std::string_view> ids;
  ids.reserve(tips.size());
  for (const auto& [name, id] : tips) {
    ids.insert(listing.head == std::string(kSymbolicPrefix) + name ? ids.begin() : ids.end(), id);
  }
  const auto broken = BrokenTipSearch(folder, check, ids).Run();
  for (const auto& [name, id] : tips) {
    if (const auto reason = broken.find(id); reason != broken.end()) {
      listing.Skip(name, "its history is broken: " + reason->second, /*is_missing=*/true);
    }
  }
}

}  // namespace quorate::cli
