#include "access/reserved_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <optional>
#include <utility>

#include "access/access_table.h"
#include "access/names.h"
#include "base/field_error.h"
#include "txn/blocking.h"

namespace quorate::access {
namespace {

constexpr std::size_t kIdleNamesAtOnce = 100;
constexpr auto kSettingNouns =
    std::to_array<std::pair<Key::Kind, std::string_view>>({{Key::Kind::kGrant, "grants"},
                                                           {Key::Kind::kWebhook, "webhooks"},
                                                           {Key::Kind::kScript, "scripts"},
                                                           {Key::Kind::kToken, "tokens"}});

}  // namespace

void NameSettings::Count(Key::Kind kind, std::string_view scope, int change) {
  if (scope.empty() || IsPrefix(scope)) {
    return;
  }
  const auto name = counts_.try_emplace(std::string(scope)).first;
  if ((name->second[kind] += change) == 0) {
    name->second.erase(kind);
  }
  if (name->second.empty()) {
    counts_.erase(name);
  }
}

void NameSettings::SetPrepared(const std::string& name, bool is_prepared) {
  if (is_prepared) {
    prepared_.insert(name);
  } else {
    prepared_.erase(name);
  }
}

std::vector<std::string_view> NameSettings::FindReservation(std::string_view name) const {
  std::vector<std::string_view> nouns;
  const auto found = counts_.find(name);
  if (found == counts_.end() || IsPrepared(name)) {
    return nouns;
  }
  for (const auto& [kind, noun] : kSettingNouns) {
    if (found->second.contains(kind)) {
      nouns.push_back(noun);
    }
  }
  return nouns;
}

std::vector<std::string> NameSettings::ListIdle(std::size_t limit) const {
  std::vector<std::string> idle;
  for (auto name = prepared_.begin(); name != prepared_.end() && idle.size() < limit; ++name) {
    if (!counts_.contains(*name)) {
      idle.push_back(*name);
    }
  }
  return idle;
}

Status CheckNotReserved(const AccessTable& table, std::string_view name, std::string_view remedy) {
  const std::vector<std::string_view> settings = table.FindReservation(name);
  if (settings.empty()) {
    return Ok();
  }
  return FieldError(
      "reuse_name",
      fmt::format(
          "{} is reserved, because a new repository would inherit the {} of a deleted one. Choose "
          "another name. With admin on this one, remove those settings, or take them over: {}",
          name, fmt::join(settings, ", "), remedy),
      Code::kAlreadyExists);
}

Status StagePreparation(txn::Transaction& transaction, txn::TransactionManager& meta,
                        const AccessTable& table, std::string_view scope) {
  const std::string key = KeyOfPreparedName(scope).Encode();
  // A token with a former name as its scope is meant for the renamed repository.
  if (IsPrefix(scope) || QUORATE_TRY(transaction.FindKey(KeyOfFormerName(scope).Encode())) ||
      QUORATE_TRY(transaction.FindKey(std::string(kCatalogKeyPrefix).append(scope))) ||
      QUORATE_TRY(transaction.FindKey(key))) {
    return Ok();
  }
  QUORATE_TRY(txn::AwaitSnapshot(meta));  // The table has all that the transaction sees.
  if (!table.FindReservation(scope).empty()) {
    return Ok();  // A further setting must not release a reserved name.
  }
  // Each new key removes idle ones, so that they stay few.
  for (const std::string& idle : table.ListIdlePreparedNames(kIdleNamesAtOnce)) {
    QUORATE_TRY(idle == scope ? Ok() : StageEndOfPreparation(transaction, idle));
  }
  return transaction.StageKey(key, std::nullopt, std::string());
}

Status StageEndOfPreparation(txn::Transaction& transaction, std::string_view name) {
  std::string key = KeyOfPreparedName(name).Encode();
  return QUORATE_TRY(transaction.FindKey(key))
             ? transaction.StageKey(std::move(key), std::nullopt, std::nullopt)
             : Ok();
}

}  // namespace quorate::access
