#include "cluster/scrubbing/suspects_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <sstream>
#include <string_view>

namespace quorate::cluster {
namespace {

// In the order of KnownDamage.
constexpr std::array<std::string_view, 5> kKnownDamageNames = {"", "unreadable", "lfs",
                                                               "references", "objects"};

std::string PathOfSuspects(const std::string& data) {
  return data + "/suspects";
}

// The file has the storage ids first, and then the verdicts (docs/formats/data_directory.md).
std::string EncodeSuspects(const DamageVerdicts& suspects) {
  std::string ids;
  std::string verdicts;
  for (const auto& [storage_id, verdict] : suspects) {
    ids += fmt::format("{}\n", storage_id.value);
    if (verdict.damage != KnownDamage::kNone) {
      verdicts += fmt::format("damaged {} {}{}{}{}\n", storage_id.value,
                              kKnownDamageNames.at(static_cast<std::size_t>(verdict.damage)),
                              verdict.fenced ? " fenced" : "", verdict.serves ? " serves" : "",
                              verdict.unchecked ? " unchecked" : "");
    }
  }
  return ids + verdicts;
}

void ReadVerdict(std::istringstream& words, DamageVerdicts& suspects) {
  StorageId storage_id;
  std::string word;
  if (!(words >> word >> storage_id.value) || word != "damaged" || !(words >> word)) {
    return;
  }
  const auto suspect = suspects.find(storage_id);
  const auto name = std::ranges::find(kKnownDamageNames, word);
  if (suspect == suspects.end() || name == kKnownDamageNames.end()) {
    return;
  }
  DamageVerdict& verdict = suspect->second;
  verdict.damage = static_cast<KnownDamage>(name - kKnownDamageNames.begin());
  while (words >> word) {
    verdict.fenced = verdict.fenced || word == "fenced";
    verdict.serves = verdict.serves || word == "serves";
    verdict.unchecked = verdict.unchecked || word == "unchecked";
  }
}

}  // namespace

Result<DamageVerdicts> LoadSuspects(const std::string& data, env::FileSystem& files) {
  const Result<std::string> text = files.ReadFile(PathOfSuspects(data));
  if (!text && text.error().code() != Code::kNotFound) {
    return text.error();
  }
  DamageVerdicts suspects;
  std::istringstream lines(text ? *text : "");
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    if (StorageId storage_id; words >> storage_id.value) {
      suspects.try_emplace(storage_id);
    } else {
      words.clear();
      ReadVerdict(words, suspects);
    }
  }
  return suspects;
}

Status SaveSuspects(const DamageVerdicts& suspects, const std::string& data,
                    env::FileSystem& files) {
  const std::string path = PathOfSuspects(data);
  if (suspects.empty()) {
    QUORATE_TRY(files.RemoveAll(path));
    return files.Sync(data);
  }
  // Synced before it gets its name: a power cut must not replace the verdicts by an empty file.
  const std::string next = path + ".new";
  QUORATE_TRY(files.WriteFile(next, EncodeSuspects(suspects)));
  QUORATE_TRY(files.Sync(next));
  QUORATE_TRY(files.Rename(next, path));
  return files.Sync(data);
}

}  // namespace quorate::cluster
