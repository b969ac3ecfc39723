#include "archive/restore/revocations.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "access/mirrors.h"
#include "access/records.h"
#include "access/way_in.h"
#include "archive/restore/revoked_rights.h"

namespace quorate::archive {
namespace {

bool HasAnyUser(const ServerRecords& records) {
  const std::string prefix = access::KeyPrefix(access::Key::Kind::kUser);
  const auto first = records.lower_bound(prefix);
  return first != records.end() && first->first.starts_with(prefix);
}

// Moves the repositories that `file` deletes from `present` to `deleted`, and updates the others.
void FollowRepositories(const ManifestFile& file, bool has_all_keys, LastStates& present,
                        LastStates& deleted) {
  ServerRecords records;
  file.ApplyTo(records);
  const std::map<RepositoryKey, std::string> names = FindRepositoryNames(records);
  const auto decides = [&](const std::string& key) {
    return has_all_keys || file.changes.contains(key);
  };
  for (auto one = present.begin(); one != present.end();) {
    LastState& state = one->second;
    if (const auto named = names.find(one->first); named != names.end()) {
      state.name = named->second;
    } else if (decides(std::string(kRepositoryKeys) + state.name)) {
      deleted.insert(present.extract(one++));
      continue;
    }
    if (const std::string key = access::KeyOfMirrors(state.name).Encode(); decides(key)) {
      state.mirrors = records[key];
    }
    ++one;
  }
}

LaterNames CollectLaterNames(const ServerRecords& later, const LastStates& deleted) {
  LaterNames names;
  for (const auto& [repository, name] : FindRepositoryNames(later)) {
    names.emplace(repository, LaterName{.name = name});
  }
  for (const auto& [repository, last] : deleted) {
    names.emplace(repository, LaterName{.name = last.name, .is_deleted = true});
  }
  return names;
}

class Revoker {
 public:
  Revoker(const ArchiveFiles& files, std::vector<ManifestFileName> names,
          const RevocationOptions& options, const ServerState& server)
      : files_(files),
        names_(std::move(names)),
        moment_(static_cast<std::size_t>(
            std::ranges::upper_bound(names_, server.last, IsOrderedBefore) - names_.begin())),
        timeline_(server.last.timeline),
        options_(options),
        records_(server.records),
        has_users_(HasAnyUser(records_)) {}

  // Each timeline counts. A start from old data undoes the last revocations of the former one.
  Status Run() {
    for (std::size_t first = moment_, last = first; last < names_.size(); ++last) {
      if (last + 1 == names_.size() || names_[last + 1].timeline != names_[last].timeline) {
        QUORATE_TRY(RepeatTimeline(std::exchange(first, last + 1), last));
      }
    }
    return Ok();
  }

  Revocations Finish(ServerState& server) && {
    if (!options_.revives) {
      server.records = std::move(records_);
      for (const Error& error : damage_) {
        if (std::ranges::count(server.damage, error.message(), &Error::message) == 0) {
          server.damage.push_back(error);
        }
      }
    }
    found_.may_be_more = !damage_.empty();
    if (has_users_ || found_.may_be_more) {
      KeepAuthenticationOn(server.records, options_.now_unix_micros);
    }
    return std::move(found_);
  }

 private:
  using Found = std::map<std::string, Revoked>;

  Result<ServerState> LoadAt(std::size_t index) const {
    const auto end = names_.begin() + static_cast<std::ptrdiff_t>(index) + 1;
    return LoadServerState(files_, {names_.begin(), end}, kLatest);
  }

  Status RepeatTimeline(std::size_t first, std::size_t last) {
    const ServerState later = QUORATE_TRY(LoadAt(last));
    damage_.insert(damage_.end(), later.damage.begin(), later.damage.end());
    has_users_ = has_users_ || HasAnyUser(later.records);
    const LastStates deleted = QUORATE_TRY(ReadLastStates(later.records));
    Found revoked = Compare(later.records, deleted);
    if (names_[first].timeline != timeline_ && !revoked.empty()) {
      QUORATE_TRY(SpareLost(first, revoked));
    }
    for (const auto& [key, one] : revoked) {
      std::ranges::copy(one.rights, std::back_inserter(found_.rights));
      if (one.value) {
        records_[key] = *one.value;
      } else {
        records_.erase(key);
      }
    }
    if (last + 1 == names_.size()) {
      found_.later_names = CollectLaterNames(later.records, deleted);
    }
    return Ok();
  }

  // What a timeline lacks from its beginning was lost with the former one, and not revoked.
  Status SpareLost(std::size_t first, Found& revoked) {
    const ServerState begun = QUORATE_TRY(LoadAt(first));
    if (!begun.damage.empty()) {
      return Ok();
    }
    const Found lost = Compare(begun.records, QUORATE_TRY(ReadLastStates(begun.records)));
    std::erase_if(revoked, [&lost](const auto& one) {
      const auto same = lost.find(one.first);
      return same != lost.end() && same->second == one.second;
    });
    return Ok();
  }

  Found Compare(const ServerRecords& later, const LastStates& deleted) const {
    return FindRevoked(records_, later, deleted, options_.now_unix_micros / 1'000'000);
  }

  // Reads the manifests in between only if `later` lacks a repository of the moment.
  Result<LastStates> ReadLastStates(const ServerRecords& later) const {
    const std::map<RepositoryKey, std::string> remaining = FindRepositoryNames(later);
    LastStates present;
    for (const auto& [repository, name] : FindRepositoryNames(records_)) {
      if (!remaining.contains(repository)) {
        const auto mirrors = records_.find(access::KeyOfMirrors(name).Encode());
        present[repository] = {.name = name,
                               .mirrors = mirrors == records_.end() ? "" : mirrors->second};
      }
    }
    LastStates deleted;
    for (std::size_t i = moment_; i < names_.size() && !present.empty(); ++i) {
      const auto file = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files_, names_[i])));
      if (!file) {  // A damaged one may have removed a mirror.
        return deleted;
      }
      FollowRepositories(*file, names_[i].all, present, deleted);
    }
    return deleted;
  }

  const ArchiveFiles& files_;
  const std::vector<ManifestFileName> names_;
  const std::size_t moment_;  // The index of the first name after the moment.
  const std::uint32_t timeline_;
  const RevocationOptions options_;
  ServerRecords records_;
  Revocations found_;
  bool has_users_;  // At the moment or later.
  std::vector<Error> damage_;
};

}  // namespace

Result<Revocations> RepeatRevocations(const ArchiveFiles& files, const RevocationOptions& options,
                                      ServerState& server) {
  std::vector<ManifestFileName> names = QUORATE_TRY(ListManifestFiles(files));
  if (names.empty() || !IsOrderedBefore(server.last, names.back())) {
    return Revocations();
  }
  Revoker revoker(files, std::move(names), options, server);
  QUORATE_TRY(revoker.Run());
  return std::move(revoker).Finish(server);
}

void KeepAuthenticationOn(ServerRecords& records, std::int64_t now_unix_micros) {
  if (!HasAnyUser(records)) {
    records[access::Key{.kind = access::Key::Kind::kUser, .first = "restored"}.Encode()] =
        access::Encode(access::User{.created_unix_micros = now_unix_micros});
  }
}

bool LacksAdministrator(const ServerState& server, std::int64_t now_unix_micros) {
  access::WayIn way_in(now_unix_micros / 1'000'000);
  for (const auto& [key, value] : server.records) {
    way_in.Add(key, value);
  }
  return !server.damage.empty() ||
         (HasAnyUser(server.records) && way_in.Best() == access::WayIn::Kind::kNone);
}

}  // namespace quorate::archive
