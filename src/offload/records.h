// These keys of the meta partition describe the bucket (docs/formats/lfs-bucket.md). No manifest has them, so a restored
// server does not own the bucket of its source. Calls block.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "archive/contents/positions.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "offload/bucket_files.h"
#include "txn/lfs_records.h"
#include "txn/snapshot.h"

namespace quorate::offload {

inline constexpr const char* kIdKey = "cluster/lfs-bucket/id";
inline constexpr const char* kUsedKey = "cluster/lfs-bucket/used";
inline constexpr const char* kRecallKey = "cluster/lfs-bucket/recall";
inline constexpr const char* kRivalKey = "cluster/lfs-bucket/rival";
inline constexpr const char* kCheckedKey = "cluster/lfs-bucket/checked";
inline constexpr std::string_view kFormerIdKeys = "cluster/lfs-bucket/former-id/";
inline constexpr std::string_view kBeatKeys = "cluster/lfs-bucket/beat/";

// The name of a copy follows these prefixes. A copy with one of the first three marks gets no new user.
inline constexpr std::string_view kUnusedKeys = "cluster/lfs-bucket/unused/";
inline constexpr std::string_view kRetiredKeys = "cluster/lfs-bucket/retired/";
inline constexpr std::string_view kDeletedKeys = "cluster/lfs-bucket/deleted/";
inline constexpr std::string_view kDamagedKeys = "cluster/lfs-bucket/damaged/";

inline std::string KeyOf(std::string_view prefix, const Copy& copy) {
  return std::string(prefix) + NameOf(copy);
}

// Returns false if this node cannot read the key.
bool HasLocalKey(const cluster::Metadata& metadata, std::string_view key);

// Passes each key without its prefix, until `visit` fails.
using VisitRecord = std::function<Status(std::string_view name, std::string_view value)>;
Status ForEachRecord(const txn::Snapshot& meta, std::string_view prefix, const VisitRecord& visit);

std::string EncodeDamage(const txn::LfsFile& file);
// Returns the damaged files by the names of their copies.
Result<std::map<std::string, txn::LfsFile>> ReadDamage(const txn::Snapshot& meta);

// Moment is a reading of the cluster's running time.
class Moment {
 public:
  static Result<Moment> Take(const cluster::Metadata& metadata);

  // Returns the value for a key that must age from now on.
  const std::string& stamp() const { return stamp_; }
  // Only the leader of the meta partition knows the time. On other nodes stamp() is an hour ahead, and this returns a value
  // without an age, which the leader later replaces.
  std::string exact_stamp() const { return is_exact() ? stamp_ : "-"; }
  bool is_exact() const { return AgeOf(stamp_) >= std::chrono::microseconds(0); }
  std::chrono::microseconds time() const { return time_; }
  // Returns nullopt for a stamp from before a recovery, or without an age.
  std::optional<std::chrono::microseconds> AgeOf(std::string_view stamp) const;

 private:
  Moment(std::string stamp, std::chrono::microseconds time)
      : stamp_(std::move(stamp)), time_(time) {}

  std::string stamp_;
  std::chrono::microseconds time_;
};

// KeyBatch commits any number of changes to the meta partition, in entries of a bounded size.
class KeyBatch {
 public:
  KeyBatch(txn::TransactionManager& meta, std::stop_token cancelled)
      : meta_(meta), cancelled_(std::move(cancelled)) {}

  Status Set(std::string key, std::optional<std::string> value);
  Status Flush();

 private:
  txn::TransactionManager& meta_;
  const std::stop_token cancelled_;
  archive::KeyValues values_;
};

}  // namespace quorate::offload
