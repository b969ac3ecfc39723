// FakePacks is an in-memory PackInstaller for tests of classes that commit packs. Its Crash() loses everything that no
// Sync() covered, and its quarantined packs consist of a record only.
//
// Only one thread may use a FakePacks. It must outlive its packs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "objects/pack_installer.h"

namespace quorate::objects {

class FakePacks final : public PackInstaller {
 public:
  // Returns a checked pack with these bytes, inline or to be stored beside the log.
  std::unique_ptr<QuarantinedPack> NewInline(std::string bytes);
  std::unique_ptr<QuarantinedPack> NewSideStored(std::string bytes);

  // Fails with kCorruption if the inline bytes do not match the record's digest, or if a side-stored pack is neither
  // local nor persisted.
  Status Install(Lsn lsn, const PackRecord& record,
                 std::unique_ptr<QuarantinedPack> local) override;
  // Installed packs are in files at once, and never torn.
  Status BeginRedo(Lsn /*durable*/) override { return Ok(); }
  Result<Lsn> Flush() override { return flushed_; }
  // Makes Flush() claim to have written objects of this entry.
  void SetFlushed(Lsn lsn) { flushed_ = lsn; }
  // The fake knows packs but no objects, so these two calls do nothing.
  Status CheckOrigin(PartitionId /*partition*/, Lsn /*lsn*/) override { return Ok(); }
  Status Drop(Lsn /*lsn*/, std::string_view /*names*/) override { return Ok(); }
  void KeepFor(const NamedPack& pack) override { kept_.push_back(pack); }
  // Returns the arguments of all calls of KeepFor().
  const std::vector<NamedPack>& kept() const { return kept_; }

  // Removes the persisted packs that are not in `named` for good, like ObjectStore::DropStagedExcept().
  Status DropStagedExcept(const std::vector<NamedPack>& named);

  // Stands for a transfer from another replica: stages and syncs a large pack before the entry that
  // names it is persisted here. If a transaction of this replica also brought the pack, it then
  // stays whatever the transaction's outcome.
  Status Receive(const PackRecord& record);
  bool Holds(const Sha256Digest& digest) const {
    return staged_.contains(digest) || installed_.contains(digest);
  }

  // Makes every installed pack survive Crash(), like a sync of the file system.
  Status Sync();
  // Cuts the power: loses the packs installed since Sync() and the quarantines. Persisted packs
  // stay.
  void Crash();

  // These functions make the next Install() or Persist() fail once with this error.
  void FailNextInstall(Error error) { install_error_ = std::move(error); }
  void FailNextPersist(Error error) { persist_error_ = std::move(error); }
  // Cancels the injected failures that have not happened yet.
  void EndFailures() { install_error_ = persist_error_ = std::nullopt; }
  // While true, Install() fails with kResourceExhausted.
  void SetDiskFull(bool full) { full_ = full; }
  // Sets a hook that runs before each operation that changes the disk. The operation fails without effect unless the
  // hook returns true. A null `gate` removes the hook.
  void SetGate(std::function<bool()> gate) { gate_ = std::move(gate); }

  bool IsInstalled(std::string_view bytes) const { return installed_.contains(Sha256(bytes)); }
  bool IsPersisted(std::string_view bytes) const { return staged_.contains(Sha256(bytes)); }
  const std::set<Sha256Digest>& installed() const { return installed_; }
  // Counts the packs that are persisted beside the log, and neither installed nor removed.
  std::size_t staged() const { return staged_.size(); }
  // Counts the quarantines that are neither installed nor destroyed.
  int quarantined() const { return quarantined_; }

  // Returns the events in order, one in each string: "persist abc", "discard abc" (a persisted one), "install abc",
  // "install again abc", "redo abc" (without a local quarantine), "drop abc" (a quarantine that was not installed). The
  // first 16 bytes name the pack.
  const std::vector<std::string>& events() const { return events_; }
  std::vector<std::string> TakeEvents() { return std::exchange(events_, {}); }

 private:
  class Pack;

  std::unique_ptr<QuarantinedPack> New(std::string bytes, bool is_inline);
  Status AskGate() const;
  void Release(const Sha256Digest& digest);
  void Tell(std::string_view what, const Sha256Digest& digest);

  Lsn flushed_;
  std::vector<NamedPack> kept_;
  std::map<Sha256Digest, std::string> labels_;  // The names of packs in the event list.
  std::set<Sha256Digest> installed_;
  std::set<Sha256Digest> durable_;  // The part of installed_ that survives.
  std::set<Sha256Digest> staged_;   // The side packs that are persisted, but not yet installed.
  // The packs that were ever persisted, and neither discarded nor dropped.
  std::set<Sha256Digest> synced_;
  std::set<Sha256Digest> named_;  // The staged packs that a log entry may name.
  std::multiset<Sha256Digest> holders_;
  std::optional<Error> install_error_;
  std::optional<Error> persist_error_;
  std::function<bool()> gate_;
  std::vector<std::string> events_;
  bool full_ = false;
  int quarantined_ = 0;
  int crashes_ = 0;  // Packs made before the last crash are dead.
};

}  // namespace quorate::objects
