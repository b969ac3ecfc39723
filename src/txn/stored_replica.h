// Reads the log and the state of a replica that does not run. Everything here blocks. kCorruption.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "log/log_store.h"
#include "objects/pack_installer.h"
#include "txn/key_update.h"
#include "txn/snapshot.h"

namespace quorate::txn {

// ForEachTransaction() of transaction_records.h, with the id of each.
Status ForEachTransactionId(
    const Snapshot& snapshot,
    const std::function<void(std::string_view id, const CommittedTransaction&)>& visit);

// What the state will record of an entry once that is applied.
struct LoggedTransaction {
  std::string id;
  CommittedTransaction record;
  std::vector<KeyUpdate> keys;
};
// `data` is that of a normal entry, and not empty.
Result<LoggedTransaction> ReadLoggedTransaction(Lsn lsn, std::string_view data);

// Installs the objects that `state` has applied and only its log has durably, as a start of the replica would.
Status InstallLoggedObjects(const Snapshot& state, const log::LogStore& logs,
                            objects::PackInstaller& packs);

// Goes on with the entries that `state` has not applied, which may have been acknowledged. `visit` gets each new value of a
// reference once its objects are installed.
Status InstallUnappliedObjects(
    const Snapshot& state, const log::LogStore& logs, objects::PackInstaller& packs,
    const std::function<void(Lsn lsn, const std::string& name, const RefValue& value)>& visit);

// Snapshot::FindRepository(), also if only an unapplied entry creates it.
Result<std::optional<RepositoryInfo>> FindLoggedRepository(const Snapshot& state,
                                                           const log::LogStore& logs,
                                                           RepositoryId id);

}  // namespace quorate::txn
