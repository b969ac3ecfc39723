#include "query/files/renames.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <string_view>
#include <tuple>
#include <utility>

#include "query/files/similarity.h"

namespace quorate::query {
namespace {

// The limits and the order of the rounds are Git's, because they decide which pairs it finds.
constexpr std::size_t kEqualSourcesMax = 100;
constexpr std::size_t kPairsMax = 1'000'000;
constexpr std::size_t kSourcesPerTarget = 4;
constexpr std::uint64_t kCandidateBytesMax = 8 << 20;

struct Candidate {
  Change* change = nullptr;
  const FileVersion* file = nullptr;
  std::uint64_t size = 0;
  bool is_paired = false;

  bool is_regular() const { return (file->mode & git::kTypeMask) == git::kRegularMode; }
  std::string_view name() const {
    return std::string_view(file->path).substr(file->path.rfind('/') + 1);
  }
};

struct Match {
  int score = -1;
  bool has_same_name = false;
  Candidate* source = nullptr;
  Candidate* target = nullptr;

  std::tuple<int, bool> rank() const { return {score, has_same_name}; }
};

bool MayReach(int score, const Candidate& one, const Candidate& other) {
  return one.is_regular() && other.is_regular() && SizesAllow(score, one.size, other.size);
}

class RenameFinder {
 public:
  RenameFinder(Repo& repo, int percent, std::vector<Change>& changes)
      : repo_(repo), score_min_(kFullScore * percent / 100) {
    for (Change& change : changes) {
      if (change.kind == Change::Kind::kDeleted) {
        sources_.push_back({.change = &change, .file = &change.before});
      } else if (change.kind == Change::Kind::kAdded) {
        targets_.push_back({.change = &change, .file = &change.after});
      }
    }
  }

  Result<bool> Run() {
    PairEqualFiles();
    if (!DropPaired() || score_min_ == kFullScore) {
      return true;
    }
    if (!QUORATE_TRY(ReadSizes(sources_)) || !QUORATE_TRY(ReadSizes(targets_))) {
      return false;
    }
    QUORATE_TRY(PairUniqueNames());
    QUORATE_TRY(DropPaired() && sources_.size() * targets_.size() <= kPairsMax ? PairSimilarFiles()
                                                                               : Ok());
    return true;
  }

  // The deletion comes first in each pair.
  const std::vector<std::pair<Change*, Change*>>& pairs() const { return pairs_; }

 private:
  void Pair(Candidate& source, Candidate& target) {
    source.is_paired = target.is_paired = true;
    pairs_.emplace_back(source.change, target.change);
  }

  // Returns whether both sides have candidates left.
  bool DropPaired() {
    std::erase_if(sources_, std::mem_fn(&Candidate::is_paired));
    std::erase_if(targets_, std::mem_fn(&Candidate::is_paired));
    return !sources_.empty() && !targets_.empty();
  }

  void PairEqualFiles() {
    const auto key_of = [](const Candidate& it) {
      return std::pair(it.file->id, it.is_regular() ? git::kRegularMode : it.file->mode);
    };
    absl::flat_hash_map<std::pair<ObjectId, std::uint32_t>, std::list<Candidate*>> unpaired;
    for (Candidate& source : sources_) {
      unpaired[key_of(source)].push_back(&source);
    }
    for (Candidate& target : targets_) {
      const auto found = unpaired.find(key_of(target));
      if (found == unpaired.end() || found->second.empty()) {
        continue;
      }
      std::list<Candidate*>& equal = found->second;
      const auto end = std::ranges::next(equal.begin(), kEqualSourcesMax, equal.end());
      const auto named = std::ranges::find(equal.begin(), end, target.name(), &Candidate::name);
      const auto best = named == end ? equal.begin() : named;
      Pair(**best, target);
      equal.erase(best);
    }
  }

  Result<bool> ReadSizes(std::vector<Candidate>& candidates) {
    for (Candidate& it : candidates) {
      QUORATE_TRY(repo_.Step());
      it.size = it.is_regular() ? QUORATE_TRY(repo_.ReadInfo(it.file->id)).size : 0;
      if (it.size > kCandidateBytesMax) {
        return false;
      }
    }
    return true;
  }

  Result<Fingerprint> Read(const Candidate& it) {
    QUORATE_TRY(repo_.host().Pace());
    return FingerprintOf(QUORATE_TRY(repo_.Read(it.file->id, ObjectType::kBlob)).content);
  }

  // A name that occurs once on each side makes a pair, if the files are clearly similar.
  Status PairUniqueNames() {
    const int score_min = score_min_ + (kFullScore - score_min_) / 2;
    const auto by_unique_name = [](std::vector<Candidate>& candidates) {
      absl::flat_hash_map<std::string_view, Candidate*> named;
      for (Candidate& it : candidates) {
        const auto [slot, is_new] = named.try_emplace(it.name());
        slot->second = is_new ? &it : nullptr;
      }
      return named;
    };
    auto targets = by_unique_name(targets_);
    for (const auto& [name, source] : by_unique_name(sources_)) {
      Candidate* const target = targets[name];
      if (source != nullptr && target != nullptr && MayReach(score_min, *source, *target)) {
        const Fingerprint before = QUORATE_TRY(Read(*source));
        const std::uint64_t shared = SharedBytes(before, QUORATE_TRY(Read(*target)));
        if (ScoreOf(shared, source->size, target->size) >= score_min) {
          Pair(*source, *target);
        }
      }
    }
    return Ok();
  }

  // Returns an empty fingerprint, and reads nothing, if the sizes rule out every partner.
  Result<Fingerprint> ReadIfNeeded(const Candidate& it, const std::vector<Candidate>& partners) {
    const auto may_pair = [&](const Candidate& other) { return MayReach(score_min_, it, other); };
    return std::ranges::any_of(partners, may_pair) ? Read(it) : Fingerprint();
  }

  std::array<Match, kSourcesPerTarget> BestMatches(Candidate& target,
                                                   const std::vector<std::uint64_t>& shared) {
    std::array<Match, kSourcesPerTarget> best;
    Match* worst = best.data();
    const std::string_view name = target.name();
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      Candidate& source = sources_[i];
      const int score =
          MayReach(score_min_, source, target) ? ScoreOf(shared[i], source.size, target.size) : 0;
      if (score < worst->score) {
        continue;
      }
      if (const Match match{score, source.name() == name, &source, &target};
          match.rank() > worst->rank()) {
        *worst = match;
        worst = &*std::ranges::min_element(best, {}, &Match::rank);
      }
    }
    return best;
  }

  Status PairSimilarFiles() {
    FingerprintIndex index;
    GrowingCharge charge;
    for (const Candidate& source : sources_) {
      const Fingerprint fingerprint = QUORATE_TRY(ReadIfNeeded(source, targets_));
      QUORATE_TRY(charge.Add(repo_, fingerprint.size() * FingerprintIndex::kBytesPerChunk));
      index.Add(fingerprint);
    }
    std::vector<Match> matches;
    for (Candidate& target : targets_) {
      const Fingerprint fingerprint = QUORATE_TRY(ReadIfNeeded(target, sources_));
      for (const Match& match : BestMatches(target, index.SharedBytes(fingerprint))) {
        if (match.score >= score_min_) {
          matches.push_back(match);
        }
      }
    }
    std::ranges::stable_sort(matches, std::greater(), &Match::rank);
    for (const Match& match : matches) {
      if (!match.source->is_paired && !match.target->is_paired) {
        Pair(*match.source, *match.target);
      }
    }
    return Ok();
  }

  Repo& repo_;
  const int score_min_;
  std::vector<Candidate> sources_;
  std::vector<Candidate> targets_;
  std::vector<std::pair<Change*, Change*>> pairs_;
};

}  // namespace

Result<bool> PairRenames(Repo& repo, int percent, std::vector<Change>& changes) {
  RenameFinder finder(repo, percent, changes);
  if (!QUORATE_TRY(finder.Run())) {
    return false;
  }
  for (const auto& [source, target] : finder.pairs()) {
    target->kind = Change::Kind::kRenamed;
    target->before = std::exchange(source->before, {});
  }
  std::erase_if(changes, [](const Change& change) {
    return change.before.mode == 0 && change.after.mode == 0;
  });
  return true;
}

}  // namespace quorate::query
