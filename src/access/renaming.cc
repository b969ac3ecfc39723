#include "access/renaming.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "access/mirrors.h"
#include "access/records.h"
#include "access/reserved_names.h"
#include "base/field_error.h"

namespace quorate::access {
namespace {

using Records = std::vector<std::pair<Key, std::string>>;

Result<Records> ReadRecords(txn::Transaction& transaction, Key::Kind kind,
                            const std::function<bool(const Key&, std::string_view)>& wanted) {
  Records records;
  QUORATE_TRY(
      transaction.ForEachKey(KeyPrefix(kind), [&](std::string_view key, std::string_view value) {
        if (std::optional<Key> parsed = ParseKey(key); parsed && wanted(*parsed, value)) {
          records.emplace_back(*std::move(parsed), value);
        }
        return true;
      }));
  return records;
}

Status WriteRecord(txn::Transaction& transaction, const Key& key,
                   std::optional<std::string> value) {
  return transaction.StageKey(key.Encode(), std::nullopt, std::move(value));
}

// All former names lead to the present one, so that there are no chains.
Status MoveFormerNames(txn::Transaction& transaction, const Renaming& renaming) {
  const Key taken = KeyOfFormerName(renaming.to);
  if (const std::optional<std::string> owner = QUORATE_TRY(transaction.FindKey(taken.Encode()))) {
    if (*owner != renaming.from && !renaming.reuses_name) {
      return FormerNameInUse(renaming.to);
    }
    QUORATE_TRY(WriteRecord(transaction, taken, std::nullopt));
  }
  const auto stays = [&renaming](const Key& key, std::string_view present) {
    return present == renaming.from && key.first != renaming.to;
  };
  const Records former = QUORATE_TRY(ReadRecords(transaction, Key::Kind::kFormerName, stays));
  if (former.size() >= kFormerNamesMax) {
    return Error(Code::kResourceExhausted,
                 fmt::format("{} has {} former names, which is the limit. Choose one of them",
                             renaming.from, kFormerNamesMax));
  }
  for (const auto& [key, present] : former) {
    QUORATE_TRY(WriteRecord(transaction, key, renaming.to));
  }
  return WriteRecord(transaction, KeyOfFormerName(renaming.from), renaming.to);
}

// Returns the one of two records with the same key that stays.
Result<std::string> ChooseRecord(const Key& key, const std::string& moved,
                                 const std::string& there) {
  if (key.kind == Key::Kind::kScript) {
    return Error(Code::kAlreadyExists,
                 fmt::format("both names have a hook {0}. An administrator can remove one: "
                             "quorate hook remove {0} --scope {1}",
                             key.first, key.second));
  }
  return Encode(std::max(QUORATE_TRY(DecodeGrant(moved)), QUORATE_TRY(DecodeGrant(there))));
}

// Grants and scripts have the scope in their key.
Status MoveKeys(txn::Transaction& transaction, Key::Kind kind, const Renaming& renaming) {
  const auto is_own = [&](const Key& key, std::string_view) { return key.second == renaming.from; };
  for (const auto& [key, value] : QUORATE_TRY(ReadRecords(transaction, kind, is_own))) {
    const Key moved{.kind = kind, .first = key.first, .second = renaming.to};
    const std::optional<std::string> there = QUORATE_TRY(transaction.FindKey(moved.Encode()));
    std::string kept = there ? QUORATE_TRY(ChooseRecord(moved, value, *there)) : value;
    QUORATE_TRY(WriteRecord(transaction, key, std::nullopt));
    QUORATE_TRY(WriteRecord(transaction, moved, std::move(kept)));
  }
  return Ok();
}

// Tokens and webhooks have it in their value.
template <class Record>
Status MoveScopes(txn::Transaction& transaction, Key::Kind kind,
                  Result<Record> (*decode)(std::string_view), const Renaming& renaming) {
  const auto is_own = [&](const Key&, std::string_view value) {
    const Result<Record> record = decode(value);
    return record && record->scope == renaming.from;
  };
  for (const auto& [key, value] : QUORATE_TRY(ReadRecords(transaction, kind, is_own))) {
    Record record = QUORATE_TRY(decode(value));
    record.scope = renaming.to;
    QUORATE_TRY(WriteRecord(transaction, key, Encode(record)));
  }
  return Ok();
}

// If the new name has a quota too, the lower of each limit stays.
Status MoveQuota(txn::Transaction& transaction, const Renaming& renaming) {
  const auto moved = QUORATE_TRY(transaction.FindKey(KeyOfQuota(renaming.from).Encode()));
  if (!moved) {
    return Ok();
  }
  const auto there = QUORATE_TRY(transaction.FindKey(KeyOfQuota(renaming.to).Encode()));
  const Quota other = QUORATE_TRY(DecodeQuota(there.value_or("")));
  Quota kept = QUORATE_TRY(DecodeQuota(*moved));
  for (const auto limit : {&Quota::total_bytes, &Quota::each_bytes}) {
    if (other.*limit && (!(kept.*limit) || other.*limit < kept.*limit)) {
      kept.*limit = other.*limit;
    }
  }
  QUORATE_TRY(WriteRecord(transaction, KeyOfQuota(renaming.from), std::nullopt));
  return WriteRecord(transaction, KeyOfQuota(renaming.to), Encode(kept));
}

Status MoveMirrors(txn::Transaction& transaction, const Renaming& renaming) {
  auto moved = QUORATE_TRY(transaction.FindKey(KeyOfMirrors(renaming.from).Encode()));
  if (!moved) {
    return Ok();
  }
  QUORATE_TRY(WriteRecord(transaction, KeyOfMirrors(renaming.from), std::nullopt));
  return WriteRecord(transaction, KeyOfMirrors(renaming.to), std::move(moved));
}

struct LevelPair {
  Level before = Level::kNone;
  Level after = Level::kNone;

  LevelPair Max(const LevelPair& other) const {
    return {std::max(before, other.before), std::max(after, other.after)};
  }
};

std::map<std::string, LevelPair> LevelsOfGrants(const AccessTable& table,
                                                const Renaming& renaming) {
  std::map<std::string, LevelPair> granted;
  for (const AccessTable::GrantEntry& grant : table.Grants()) {
    const LevelPair own{Covers(grant.scope, renaming.from) ? grant.level : Level::kNone,
                        CoversAfter(grant.scope, renaming) ? grant.level : Level::kNone};
    if (own.before != Level::kNone || own.after != Level::kNone) {
      granted[grant.subject] = granted[grant.subject].Max(own);
    }
  }
  return granted;
}

}  // namespace

Status StageRenaming(txn::Transaction& transaction, const Renaming& renaming) {
  // The rules of prefixes stay where they are, but they decide who may rename.
  QUORATE_TRY(transaction.DeclareKeyPrefixRead(KeyPrefix(Key::Kind::kRules)));
  QUORATE_TRY(MoveFormerNames(transaction, renaming));
  QUORATE_TRY(StageEndOfPreparation(transaction, renaming.from));
  QUORATE_TRY(StageEndOfPreparation(transaction, renaming.to));
  QUORATE_TRY(MoveKeys(transaction, Key::Kind::kGrant, renaming));
  QUORATE_TRY(MoveKeys(transaction, Key::Kind::kScript, renaming));
  QUORATE_TRY(MoveQuota(transaction, renaming));
  QUORATE_TRY(MoveMirrors(transaction, renaming));
  QUORATE_TRY(MoveScopes(transaction, Key::Kind::kToken, &DecodeToken, renaming));
  return MoveScopes(transaction, Key::Kind::kWebhook, &DecodeWebhook, renaming);
}

bool CoversAfter(std::string_view scope, const Renaming& renaming) {
  return scope == renaming.from || Covers(scope, renaming.to);
}

Error FormerNameInUse(std::string_view name) {
  return FieldError(
      "reuse_name",
      fmt::format("{} is a former name of another repository, whose clones may still use it. To "
                  "take it, create, fork or rename a repository with \"reuse_name\"",
                  name),
      Code::kAlreadyExists);
}

std::vector<AccessShift> FindShifts(const AccessTable& table, const Renaming& renaming) {
  const std::map<std::string, LevelPair> granted = LevelsOfGrants(table, renaming);
  const auto of = [&granted](std::string_view subject) {
    const auto found = granted.find(std::string(subject));
    return found == granted.end() ? LevelPair() : found->second;
  };
  const LevelPair anybody = of(kAnonymous);
  const LevelPair any_user = anybody.Max(of(kAuthenticated));
  std::map<std::string, LevelPair> users;
  for (const AccessTable::UserEntry& user : table.Users()) {
    LevelPair levels = user.user.administrator ? LevelPair{Level::kAdmin, Level::kAdmin}
                                               : any_user.Max(of(user.name));
    for (const std::string& group : user.groups) {
      levels = levels.Max(of(group));
    }
    users.emplace(user.name, levels);
  }
  std::vector<AccessShift> shifts;
  const auto add = [&shifts](const std::string& subject, const std::string& token, LevelPair pair) {
    if (pair.before != pair.after) {
      shifts.push_back(
          {.subject = subject, .token = token, .before = pair.before, .after = pair.after});
    }
  };
  for (const auto& [subject, own] : granted) {
    const auto user = users.find(subject);
    add(subject, "",
        user != users.end()     ? user->second
        : subject == kAnonymous ? own
                                : own.Max(any_user));
  }
  for (const Token& token : table.Tokens()) {
    const bool before = Covers(token.scope, renaming.from);
    const bool after = CoversAfter(token.scope, renaming);
    if (const auto user = users.find(token.user); before != after && user != users.end()) {
      add(token.user, token.name,
          anybody.Max({before ? std::min(user->second.before, token.level_max) : Level::kNone,
                       after ? std::min(user->second.after, token.level_max) : Level::kNone}));
    }
  }
  std::ranges::sort(shifts, {},
                    [](const AccessShift& shift) { return std::tie(shift.subject, shift.token); });
  return shifts;
}

}  // namespace quorate::access
