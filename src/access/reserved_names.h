// Keeps a new repository from inheriting the settings of a deleted one.
//
// Grants, webhooks, scripts and tokens can have exactly one name as their scope. They may precede the repository,
// and they outlive it. A name is *prepared* if it got its first setting while no repository had it, and the key
// "prepared-name/NAME" records that. Any other name with settings is *reserved* while no repository has it. Release 0.4.0
// recorded no deletions, so the key marks the harmless case.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/records.h"
#include "base/result.h"
#include "txn/transaction_manager.h"

namespace quorate::access {

class AccessTable;

// The part of AccessTable that counts the settings of each name. Not synchronized.
class NameSettings {
 public:
  // `change` is 1 or -1. Ignores a scope that is empty or a prefix.
  void Count(Key::Kind kind, std::string_view scope, int change);
  void SetPrepared(const std::string& name, bool is_prepared);

  bool IsPrepared(std::string_view name) const { return prepared_.contains(name); }
  // "grants", "webhooks" and so on. Empty for a prepared name.
  std::vector<std::string_view> FindReservation(std::string_view name) const;
  // Prepared names whose last setting is gone.
  std::vector<std::string> ListIdle(std::size_t limit) const;

 private:
  std::map<std::string, std::map<Key::Kind, std::int64_t>, std::less<>> counts_;
  std::set<std::string, std::less<>> prepared_;
};

// For a name that no repository has. kAlreadyExists: it is reserved. `remedy` is how the client takes it over.
Status CheckNotReserved(
    const AccessTable& table, std::string_view name,
    std::string_view remedy = R"(create or fork the repository with "reuse_name")");

// For the transaction that stores a setting with this scope. `table` follows `meta`. Blocks.
Status StagePreparation(txn::Transaction& transaction, txn::TransactionManager& meta,
                        const AccessTable& table, std::string_view scope);
// For a name whose repository is deleted or renamed.
Status StageEndOfPreparation(txn::Transaction& transaction, std::string_view name);

}  // namespace quorate::access
