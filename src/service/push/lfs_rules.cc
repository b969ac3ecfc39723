#include "service/push/lfs_rules.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "service/lfs/locks.h"
#include "txn/lfs_records.h"

namespace quorate::service {

void LfsReads::Add(std::string_view prefix, std::string key) {
  constexpr std::size_t kKeyBytesMax = 8 << 20;  // The keys travel to the leader.
  const std::size_t size = key.size();
  if (bytes_ + size > kKeyBytesMax) {
    prefixes_.insert(prefix);
  } else if (keys_.insert(std::move(key)).second) {
    bytes_ += size;
  }
}

Status LfsReads::Declare(txn::Transaction& transaction, bool is_tentative) const {
  for (const std::string& key : keys_) {
    QUORATE_TRY(transaction.DeclareKeyRead(key));
  }
  for (const std::string_view prefix : prefixes_) {
    QUORATE_TRY(transaction.DeclareKeyPrefixRead(prefix));
  }
  // A first file that arrives during the push does not concern it. One that was committed before does.
  return assumes_no_files_ && is_tentative ? transaction.DeclareKeyPrefixRead(txn::kLfsFilePrefix)
                                           : Ok();
}

Result<git::PushRuleValidator::FileChecks> LfsRules::Begin(const git::PushRules& rules,
                                                           const git::PushRequest& request,
                                                           objects::PackReceiver& receiver) {
  git::PushRuleValidator::FileChecks checks;
  if (!is_owner_) {
    return checks;
  }
  if (rules.lfs_locks) {
    checks.fault_of_change = [this](std::string_view path) { return FaultOfChange(path); };
  }
  if (!rules.lfs_files || request.is_import) {
    return checks;
  }
  if (!QUORATE_TRY(snapshot_.HasHadLfsFiles())) {
    reads_.AssumeNoFiles();
    return checks;
  }
  QUORATE_TRY(receiver.ForEachObject(
      [&](const git::ObjectId& id, git::ObjectType type, std::uint64_t size) {
        const bool may_point = type == git::ObjectType::kBlob && size < git::kLfsPointerBytesEnd;
        return may_point ? CheckBlob(receiver, id) : Ok();
      }));
  if (!faults_.empty()) {
    checks.fault_of_content = [this](const git::ObjectId& blob) -> Result<std::string> {
      const auto fault = faults_.find(blob);
      return fault == faults_.end() ? std::string() : fault->second;
    };
  }
  return checks;
}

Status LfsRules::CheckBlob(objects::PackReceiver& receiver, const git::ObjectId& blob) {
  constexpr std::size_t kFaultsMax = 1000;  // The push is refused, and shows fewer.
  if (faults_.size() == kFaultsMax) {
    return Ok();
  }
  const std::optional<git::Object> object = QUORATE_TRY(receiver.Find(blob));
  const std::optional<git::LfsPointer> pointer =
      object ? git::ParseLfsPointer(object->content) : std::nullopt;
  // Clients neither send nor request an empty file.
  if (!pointer || pointer->size == 0 || !QUORATE_TRY(receiver.SizeIfNew(blob))) {
    return Ok();
  }
  if (std::string fault = QUORATE_TRY(FaultOfPointer(*pointer)); !fault.empty()) {
    faults_.emplace(blob, std::move(fault));
  }
  return Ok();
}

Result<std::string> LfsRules::FaultOfPointer(const git::LfsPointer& pointer) {
  reads_.Add(txn::kLfsFilePrefix, txn::LfsFileKey(pointer.id));
  const std::optional<txn::LfsFile> file = QUORATE_TRY(txn::FindLfsFile(snapshot_, pointer.id));
  if (!file) {
    lacks_files_ = true;
    return fmt::format("points to the LFS file {}, which the repository does not have",
                       pointer.id.ToHex());
  }
  return file->size == pointer.size
             ? std::string()
             : fmt::format("gives {} bytes for the LFS file {}, which has {}", pointer.size,
                           pointer.id.ToHex(), file->size);
}

Result<std::string> LfsRules::FaultOfChange(std::string_view path) {
  if (path.size() > txn::kLfsLockPathBytesMax) {
    return std::string();
  }
  reads_.Add(txn::kLfsLockPrefix, txn::LfsLockKey(path));
  const std::optional<txn::LfsLock> lock = QUORATE_TRY(txn::FindLfsLock(snapshot_, path));
  return !lock || is_owner_(lock->owner) ? std::string()
                                         : fmt::format("is locked by {}", NameOf(lock->owner));
}

std::string_view LfsRules::refusal() const {
  return lacks_files_ ? "LFS files are missing; send them with `git lfs push --all REMOTE`" : "";
}

}  // namespace quorate::service
