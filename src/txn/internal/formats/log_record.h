// The contents of one log entry, which is one transaction, as plain values. entry_codec.h has the
// encoding.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "git/object/object_id.h"
#include "objects/pack_installer.h"
#include "txn/consumer.h"
#include "txn/snapshot.h"

namespace quorate::txn::internal {

struct RefChange {
  RepositoryId repository;
  std::string name;
  std::optional<RefValue> before;  // As verified; apply checks it again. nullopt: did not exist.
  std::optional<RefValue> after;   // nullopt: deleted.
};

struct HeadChange {
  RepositoryId repository;
  RefValue before;
  RefValue after;
};

struct PackAdd {
  RepositoryId repository;
  objects::PackRecord pack;
};

struct RepositoryCreate {
  RepositoryId repository;
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string default_branch;  // A full name.
};

struct RepositoryDelete {
  RepositoryId repository;
};

struct KeyChange {
  std::string key;
  std::optional<std::string> before;
  std::optional<std::string> after;
};

// All values of one name of the configuration; none: it is not set.
struct ConfigChange {
  RepositoryId repository;
  std::string name;
  std::vector<std::string> before;
  std::vector<std::string> after;
};

struct ConsumerChange {
  RepositoryId repository;
  std::string name;
  std::optional<Consumer> before;  // As verified; apply checks it again.
  // nullopt: removed. LSNs that equal the entry's own are 0; see AtEntry().
  std::optional<Consumer> after;
};

// Objects that nobody needs any more.
struct ObjectDrop {
  RepositoryId repository;
  std::string names;  // Raw, in order.
};

// The repository began with the objects that another partition had at an entry.
struct ObjectOrigin {
  RepositoryId repository;
  PartitionId partition;
  Lsn lsn;
};

// The consumer as the entry at `lsn` leaves it.
Consumer AtEntry(Consumer after, Lsn lsn);

using Change = std::variant<RefChange, HeadChange, PackAdd, RepositoryCreate, RepositoryDelete,
                            KeyChange, ConfigChange, ConsumerChange, ObjectDrop, ObjectOrigin>;

// The running hash of a partition's history, before and after an entry. It is 0 before the first linked entry.
struct HistoryLink {
  std::uint64_t before = 0;
  std::uint64_t after = 0;  // 0: the entry is not linked.
};

// Changes take effect in order.
struct LogRecord {
  std::string transaction_id;  // 16 raw bytes.
  std::string actor;
  std::int64_t time_unix_micros = 0;
  std::vector<Change> changes;
  std::vector<std::string> push_options;
  // Format 2: the history gets the push options once, and not with each event. The entry decides this, so that all
  // replicas store the same.
  bool options_once = false;
  HistoryLink link{};
  std::uint64_t epoch = 0;  // Format 3: Snapshot::FindEpochStart(). 0: none.
};

}  // namespace quorate::txn::internal
