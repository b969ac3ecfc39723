#include "archive/contents/inventory.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "archive/contents/contents.h"
#include "archive/format/server_records.h"

namespace quorate::archive {
namespace {

// Follows the repositories through the files below server/.
class Lives {
 public:
  Status Read(const ManifestFileName& name, const ManifestFile& file, bool begins_timeline) {
    QUORATE_TRY(NoteRenames(file));
    if (name.all) {
      for (auto life = open_.begin(); life != open_.end();) {
        life =
            file.changes.contains(life->first) ? std::next(life) : End(life, name, begins_timeline);
      }
    }
    for (const auto& [key, value] : file.changes) {
      const std::optional<ArchivedRepository> now =
          value ? QUORATE_TRY(ParseRepository(key, *value)) : std::nullopt;
      const auto before = open_.find(key);
      if (before != open_.end() &&
          (!now || now->partition != before->second.archived.partition ||
           now->identity.random != before->second.archived.identity.random)) {
        End(before, name, begins_timeline);
      }
      if (now && !open_.contains(key)) {
        open_[key] = {.archived = *now, .life = {.name = now->name, .from = name.unix_micros}};
        keys_[PositionKeyOf(now->partition)] = key;
      }
    }
    for (const auto& [key, value] : file.changes) {
      if (const auto found = keys_.find(key); found != keys_.end() && value) {
        NotePosition(open_.at(found->second).life, name, ArchivedPosition::Decode(*value));
      }
    }
    return Ok();
  }

  std::vector<Inventory::Life> Take() {
    for (auto& [key, one] : open_) {
      ended_.push_back(std::move(one.life));
    }
    std::ranges::sort(ended_, {},
                      [](const Inventory::Life& life) { return std::tie(life.name, life.from); });
    return std::move(ended_);
  }

 private:
  struct Open {
    ArchivedRepository archived;
    Inventory::Life life;
  };
  using Opens = std::map<std::string, Open>;  // By the key of the name.

  Status NoteRenames(const ManifestFile& file) {
    for (const auto& [key, value] : file.changes) {
      const std::optional<ArchivedRepository> now =
          value ? QUORATE_TRY(ParseRepository(key, *value)) : std::nullopt;
      const auto former = now ? keys_.find(PositionKeyOf(now->partition)) : keys_.end();
      if (former != keys_.end() && former->second != key && !now->identity.first_name.empty()) {
        open_.at(former->second).life.renamed_to = now->name;
      }
    }
    return Ok();
  }

  Opens::iterator End(Opens::iterator one, const ManifestFileName& name, bool begins_timeline) {
    one->second.life.to = name.unix_micros;
    one->second.life.ended_with_timeline = begins_timeline;
    ended_.push_back(std::move(one->second.life));
    if (const auto key = keys_.find(PositionKeyOf(one->second.archived.partition));
        key != keys_.end() && key->second == one->first) {
      keys_.erase(key);
    }
    return open_.erase(one);
  }

  static void NotePosition(Inventory::Life& life, const ManifestFileName& name,
                           const std::optional<ArchivedPosition>& position) {
    if (position && (life.positions.empty() ||
                     life.positions.back().second.segment.timeline != position->segment.timeline)) {
      life.positions.emplace_back(name.unix_micros, *position);
    } else if (position) {
      life.positions.back().second = *position;
    }
  }

  Opens open_;
  std::map<std::string, std::string> keys_;  // The key of the name, by that of the position.
  std::vector<Inventory::Life> ended_;
};

}  // namespace

Result<Inventory> TakeInventory(const ArchiveFiles& files, std::size_t files_max,
                                std::int64_t now_unix_micros) {
  const std::vector<ManifestFileName> names = QUORATE_TRY(ListManifestFiles(files));
  Inventory inventory;
  std::size_t first = names.size() - std::min(files_max, names.size());
  while (first > 0 && !names[first].all) {
    --first;
  }
  // With the true times, because the operator picks a moment from them.
  const std::vector<TimeSpan> times = DateManifests(names, now_unix_micros).files;
  Lives lives;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const bool begins = i == 0 || names[i].timeline != names[i - 1].timeline;
    if (begins) {
      inventory.timelines.push_back({.number = names[i].timeline, .from = times[i].latest});
    }
    inventory.timelines.back().to = times[i].latest;
    if (i < first) {
      inventory.read_from = times[first].latest;
      continue;
    }
    const Result<ManifestFile> file = ReadManifestFile(files, names[i]);
    if (file) {
      QUORATE_TRY(lives.Read({.unix_micros = times[i].latest, .all = names[i].all}, *file, begins));
    } else if (file.error().code() == Code::kCorruption) {
      inventory.damage.push_back(file.error());
    } else {
      return file.error();
    }
  }
  inventory.repositories = lives.Take();
  return inventory;
}

}  // namespace quorate::archive
