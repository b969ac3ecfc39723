#include "exporter/image.h"

#include <algorithm>
#include <string_view>

#include "git/rules/held_refs.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"

namespace quorate::exporter {
namespace {

std::optional<git::ObjectId> IdOfPurgeListKey(std::string_view key) {
  const std::string prefix = std::string(txn::kPurgeListKey) + "/";
  return key.starts_with(prefix) ? txn::ParsePurgedId(key.substr(prefix.size())) : std::nullopt;
}

void ApplyTail(const txn::StoredTail& tail, Image& image) {
  for (const txn::RefEvent& move : tail.moves) {
    if (git::IsHeldRef(move.name)) {
      continue;
    }
    image.tail.push_back(move);
    if (move.after) {
      image.refs[move.name] = *move.after;
    } else {
      image.refs.erase(move.name);
    }
  }
  for (const auto& [name, values] : tail.config) {
    image.config[name] = values;
  }
  for (const auto& [key, value] : tail.keys) {
    if (const std::optional<Sha256Digest> id = txn::IdOfLfsFileKey(key); id && value) {
      image.lfs_files.insert(*id);
    } else if (id) {
      image.lfs_files.erase(*id);
    }
    if (const std::optional<git::ObjectId> id = IdOfPurgeListKey(key); id && value) {
      image.refused.insert(*id);
    } else if (id) {
      image.refused.erase(*id);
    }
  }
}

}  // namespace

std::vector<std::string> Image::Read(const txn::Snapshot& snapshot,
                                     const txn::StoredTail& stored_tail) {
  std::vector<std::string> errors;
  const auto note = [&errors](const std::string& what, const auto& read) {
    if (!read) {
      errors.push_back(what + " cannot be read: " + read.error().message());
    }
  };
  state = snapshot;
  const auto applied = snapshot.FindRepository(kOnlyRepository);
  note("HEAD", applied);
  if (const auto& info = applied && *applied ? *applied : stored_tail.created) {
    format = info->format;
    refs[kHeadName] = info->head;
  }
  note("some references", snapshot.ForEachRef(kOnlyRepository, "", [this](const txn::Ref& ref) {
    if (!git::IsHeldRef(ref.name)) {
      refs.emplace_hint(refs.end(), ref.name, ref.value);
    }
    return true;
  }));
  note("the configuration",
       snapshot.ForEachConfig(kOnlyRepository, "", [this](const git::ConfigEntry& entry) {
         config[entry.name] = entry.values;
         return true;
       }));
  note("the list of LFS files", txn::ForEachLfsFile(snapshot, [this](const txn::LfsFile& file) {
         lfs_files.insert(file.id);
         has_files_in_bucket = has_files_in_bucket || file.is_in_bucket();
         return Ok();
       }));
  has_lost_refs = has_lost_refs || !errors.empty();
  const Result<std::vector<git::ObjectId>> listed = txn::ReadPurgeList(snapshot);
  note("the purge list", listed);
  if (listed) {
    refused.insert(listed->begin(), listed->end());
  }
  note("the end of the log", stored_tail.end);
  ApplyTail(stored_tail, *this);
  return errors;
}

void Image::ForEachMove(const std::function<bool(const txn::RefEvent&)>& visit) const {
  if (std::all_of(salvaged.rbegin(), salvaged.rend(), visit) &&
      std::all_of(tail.rbegin(), tail.rend(), visit) && state) {
    static_cast<void>(state->ForEachEvent(kOnlyRepository, visit));
  }
}

std::optional<txn::RefEvent> Image::FindNewestMove() const {
  std::optional<txn::RefEvent> newest;
  ForEachMove([&newest](const txn::RefEvent& move) {
    newest = move;
    return false;
  });
  return newest;
}

bool Image::HasTransaction(const std::string& id) const {
  bool found = false;
  ForEachMove([&](const txn::RefEvent& move) {
    found = move.transaction_id == id;
    return !found;
  });
  return found;
}

}  // namespace quorate::exporter
