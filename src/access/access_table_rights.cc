// How AccessTable finds what a caller may do.
#include <fmt/format.h>

#include <algorithm>

#include "access/access_table.h"
#include "base/bytes.h"
#include "base/edit_distance.h"

namespace quorate::access {

// Looks up each scope that covers the name, so that the number of grants does not slow requests.
Level AccessTable::Granted(std::string_view subject, std::string_view repository,
                           bool prefixes_only) const {
  const auto grants = grants_.find(subject);
  if (grants == grants_.end()) {
    return Level::kNone;
  }
  const auto level_on = [&scopes = grants->second](std::string_view scope) {
    const auto found = scopes.find(scope);
    return found == scopes.end() ? Level::kNone : found->second;
  };
  // A grant that is wider than a storage of GitLab does not open it.
  const std::size_t closed = StoragePrefixSize(repository);
  Level level = std::max(closed > 0 ? Level::kNone : level_on(kEverything),
                         prefixes_only ? Level::kNone : level_on(repository));
  for (std::size_t slash = repository.find('/', closed > 0 ? closed - 1 : 0);
       slash != std::string_view::npos; slash = repository.find('/', slash + 1)) {
    level = std::max(level, level_on(repository.substr(0, slash + 1)));
  }
  return level;
}

Level AccessTable::Find(const Caller& caller, std::string_view repository,
                        bool prefixes_only) const {
  if (caller.unrestricted && (caller.on_socket || StoragePrefixSize(repository) == 0)) {
    return Level::kAdmin;
  }
  const Level anybody = Granted(kAnonymous, repository, prefixes_only);
  const auto user = users_.find(caller.user);
  // The caller may have shown its credential before a rename.
  if (user == users_.end() ||
      !(Covers(caller.scope, repository) || Resolve(caller.scope) == repository)) {
    return anybody;
  }
  Level own = std::max(Granted(caller.user, repository, prefixes_only),
                       Granted(kAuthenticated, repository, prefixes_only));
  if (const auto groups = groups_of_.find(caller.user); groups != groups_of_.end()) {
    for (const std::string& group : groups->second) {
      own = std::max(own, Granted(group, repository, prefixes_only));
    }
  }
  if (user->second.administrator) {
    own = Level::kAdmin;
  }
  return std::max(anybody, std::min(own, caller.level_max));
}

std::string_view AccessTable::Resolve(std::string_view name) const {
  const auto found = present_names_.find(name);
  return found == present_names_.end() ? name : found->second;
}

std::string AccessTable::PresentName(std::string_view name) const {
  const MutexLock lock(mutex_);
  return std::string(Resolve(name));
}

std::vector<std::string> AccessTable::FormerNames(std::string_view repository) const {
  std::vector<std::string> names;
  const MutexLock lock(mutex_);
  for (const auto& [former, present] : present_names_) {
    if (present == repository) {
      names.push_back(former);
    }
  }
  return names;
}

std::vector<std::string_view> AccessTable::FindReservation(std::string_view name) const {
  const MutexLock lock(mutex_);
  return StoragePrefixSize(name) > 0 ? std::vector<std::string_view>()
                                     : name_settings_.FindReservation(name);
}

bool AccessTable::IsPrepared(std::string_view name) const {
  const MutexLock lock(mutex_);
  return name_settings_.IsPrepared(name);
}

std::vector<std::string> AccessTable::ListIdlePreparedNames(std::size_t limit) const {
  const MutexLock lock(mutex_);
  return name_settings_.ListIdle(limit);
}

Level AccessTable::LevelOf(const Caller& caller, std::string_view repository) const {
  const MutexLock lock(mutex_);
  return Find(caller, Resolve(repository), /*prefixes_only=*/false);
}

Level AccessTable::LevelOnScope(const Caller& caller, std::string_view scope) const {
  const MutexLock lock(mutex_);
  return Find(caller, scope, /*prefixes_only=*/false);
}

bool AccessTable::MayCreate(const Caller& caller, std::string_view repository) const {
  const MutexLock lock(mutex_);
  return caller.refs.empty() && Find(caller, repository, /*prefixes_only=*/true) >= Level::kWrite;
}

std::vector<AccessTable::GrantEntry> AccessTable::GrantsOf(const std::string& user) const {
  std::vector<GrantEntry> list;
  {
    const MutexLock lock(mutex_);
    if (!users_.contains(user)) {
      return list;
    }
    std::vector<std::string_view> subjects = {user, kAuthenticated, kAnonymous};
    if (const auto groups = groups_of_.find(user); groups != groups_of_.end()) {
      subjects.insert(subjects.end(), groups->second.begin(), groups->second.end());
    }
    for (const std::string_view subject : subjects) {
      if (const auto grants = grants_.find(subject); grants != grants_.end()) {
        for (const auto& [scope, level] : grants->second) {
          list.push_back({.subject = grants->first, .scope = scope, .level = level});
        }
      }
    }
  }
  std::ranges::stable_sort(list, {}, &GrantEntry::scope);
  return list;
}

bool AccessTable::IsAmong(const Caller& caller, const git::RefProtection::Holders& holders) const {
  const MutexLock lock(mutex_);
  const auto groups = groups_of_.find(caller.user);
  return std::ranges::any_of(
      holders, [&](const git::RefProtection::Holder& holder) QUORATE_REQUIRES(mutex_) {
        const Result<std::string> name = ParseName(holder.name);  // In lower case.
        return name && users_.contains(caller.user) && Has(holder) &&
               (*name == caller.user || *name == kAuthenticated ||
                (groups != groups_of_.end() && groups->second.contains(*name)));
      });
}

std::optional<std::int64_t> AccessTable::CreationOf(std::string_view name) const {
  const Result<std::string> parsed = ParseName(name);
  if (!parsed) {
    return std::nullopt;
  }
  if (*parsed == kAuthenticated || git::IsKeyword(name)) {
    return 0;
  }
  if (const auto user = users_.find(*parsed); user != users_.end()) {
    return user->second.created_unix_micros;
  }
  const auto group = group_creations_.find(*parsed);
  return group == group_creations_.end() ? std::nullopt : std::optional(group->second);
}

bool AccessTable::Has(const git::RefProtection::Holder& holder) const {
  const std::optional<std::int64_t> created = CreationOf(holder.name);
  return created &&
         (holder.created_unix_micros == 0 || IsSameCreation(*created, holder.created_unix_micros));
}

bool AccessTable::IsThere(const git::RefProtection::Holder& holder) const {
  const MutexLock lock(mutex_);
  return Has(holder);
}

// Compares outside of the lock, for which authentication would wait.
std::string AccessTable::NearestName(std::string_view name) const {
  std::vector<std::string> known = {std::string(kAuthenticated)};
  {
    const MutexLock lock(mutex_);
    for (const auto& [user, value] : users_) {
      known.push_back(user);
    }
    for (const auto& [group, value] : group_creations_) {
      known.push_back(group);
    }
  }
  return *std::ranges::min_element(
      known, {}, [name](const std::string& other) { return EditDistance(name, other); });
}

Result<git::RefProtection::Holders> AccessTable::FindHolders(
    const Caller& caller, const std::vector<std::string>& names) const {
  git::RefProtection::Holders holders;
  for (const std::string& name : names) {
    QUORATE_TRY(ParseName(name));
    const auto created = [&] {
      const MutexLock lock(mutex_);
      return CreationOf(name);
    }();
    if (!created) {
      const std::string hint =
          IsAdministrator(caller) ? fmt::format("; the nearest name is {}", NearestName(name)) : "";
      return Error(Code::kInvalidArgument,
                   fmt::format("there is no user or group {}{}", name, hint));
    }
    holders.push_back({.name = name, .created_unix_micros = *created});
  }
  return holders;
}

bool AccessTable::IsAdministrator(const Caller& caller) const {
  if (caller.unrestricted) {
    return true;
  }
  const MutexLock lock(mutex_);
  const auto user = users_.find(caller.user);
  return user != users_.end() && user->second.administrator && !caller.is_job &&
         caller.level_max == Level::kAdmin && caller.scope == kEverything;
}

}  // namespace quorate::access
