// Describes a simulated client's transaction in terms of the model, and converts it to a real
// Transaction and back.
//
// Everything that can be read or written has one key: "ref 1 refs/heads/a", "head 1", "repo 1",
// "config 1 core.a", "consumer 1 c", "key k". Values are text: "o17" is an object, "@refs/heads/a"
// a symbolic reference, "x|y" two values of the configuration.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::sim {

using Value = std::optional<std::string>;  // nullopt: does not exist.

std::string RefKey(RepositoryId repository, std::string_view name);
std::string HeadKey(RepositoryId repository);
std::string RepositoryKey(RepositoryId repository);
std::string ConfigKey(RepositoryId repository, std::string_view name);
std::string ConsumerKey(RepositoryId repository, std::string_view name);
std::string UserKey(std::string_view key);

git::ObjectId ObjectOf(std::string_view name);
txn::RefValue RefValueOf(const std::string& text);
std::string TextOf(const txn::RefValue& value);
std::string TextOf(const std::optional<txn::RefValue>& value);  // "none"
std::vector<std::string> ConfigValuesOf(const Value& text);
Value TextOf(const std::vector<std::string>& config_values);
// "acknowledged created lost_first lost_last"
std::string TextOf(const txn::Consumer& consumer);

struct RefWrite {
  RepositoryId repository;
  std::string name;
  std::optional<Value> expected;  // nullopt: no expectation.
  Value value;
};
struct KeyWrite {
  std::string key;
  std::optional<Value> expected;
  Value value;
};
struct ConfigWrite {
  RepositoryId repository;
  std::string name;
  std::optional<Value> expected;
  Value value;
};
struct HeadWrite {
  RepositoryId repository;
  std::optional<std::string> expected;  // nullopt: no expectation.
  std::string value;
};
struct RepositoryWrite {
  RepositoryId repository;
  bool erase = false;   // First,
  bool create = false;  // and then.
};
struct ConsumerWrite {
  enum class What { kCreate, kAcknowledge, kRemove };
  RepositoryId repository;
  std::string name;
  What what = What::kCreate;
  Lsn acknowledged{};
};
// The value that a reference, or HEAD, must have right before the transaction.
struct Assertion {
  RepositoryId repository;
  std::string name;  // "HEAD", or of a reference.
  Value expected;

  std::string Key() const;
};
// One object and the object that it refers to; "" is none.
struct PackWrite {
  RepositoryId repository;
  std::string object;
  std::string parent;
  bool beside_the_log = false;

  std::string Bytes() const { return object + "<" + parent; }
};

struct Read {
  enum class Kind { kRef, kHead, kRefs, kConfig, kConfigs, kKey, kKeys };
  Kind kind = Kind::kRef;
  RepositoryId repository;
  std::string name;  // For a range, the prefix of the names.

  bool is_range() const {
    return kind == Kind::kRefs || kind == Kind::kConfigs || kind == Kind::kKeys;
  }
  // The key that is read; for a range, the beginning of the keys.
  std::string Key() const;
  std::string ToString() const;
};

struct Spec {
  bool serializable = false;
  bool atomic = true;
  bool reads_itself = false;  // By the transaction's own calls; else the reads are declared.
  std::vector<Read> reads;
  std::vector<RepositoryWrite> repositories;  // Before everything else.
  std::vector<RefWrite> refs;
  std::vector<HeadWrite> heads;
  std::vector<ConfigWrite> configs;
  std::vector<KeyWrite> keys;
  std::vector<ConsumerWrite> consumers;
  std::vector<Assertion> assertions;
  std::vector<PackWrite> packs;

  bool writes() const {
    return !repositories.empty() || !refs.empty() || !heads.empty() || !configs.empty() ||
           !keys.empty() || !consumers.empty() || !packs.empty();
  }
  // Has no change that could be refused.
  bool only_reads() const { return !writes() && assertions.empty(); }
  // "serializable; reads ref 1 refs/heads/a; ref 1 refs/heads/b none->o3; pack o3<o1"
  std::string ToString() const;

  // Whether it writes `key`, whatever the outcome.
  bool MayWrite(std::string_view key) const;
  // The value that it expects for `key`, from an assertion or before its own write.
  std::optional<Value> ExpectationOf(std::string_view key) const;
  bool Creates(RepositoryId repository) const;
};

// Stages all writes except packs, and reads or declares the reads. Returns an error if the snapshot
// alone refuses the transaction, which is then dropped. kInternal: the transaction found something
// that its snapshot does not have.
Status Stage(const Spec& spec, txn::Transaction& transaction);

// Returns the snapshot's values of the keys that are read; for a range, each existing key.
using Contents = std::map<std::string, std::string>;
Result<Contents> ReadFrom(const txn::Snapshot& snapshot, const Read& read);
// Everything.
Result<Contents> ReadAll(const txn::Snapshot& snapshot);

inline constexpr std::uint64_t kRepositories = 2;  // Ids from 1.

}  // namespace quorate::sim
