// DamageWatch is the one place at which the readers of a store report damage to its owner (StoreOwner::on_damage).
//
// A failed checksum proves damage, and the reader reports it. Other failures prove nothing: a missing object, or a
// `git` process that dies, may as well be the client's fault, and a client can put any text into Git's messages. After
// such a failure, Examine() inspects the files, and reports only the damage that it finds there.
//
// Safe from any thread. Calls may block on the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/inventory.h"

namespace quorate::objects {

namespace internal {
struct StoreContext;
}

class DamageWatch {
 public:
  // `context` and `owner` must outlive the DamageWatch.
  DamageWatch(internal::StoreContext& context, const StoreOwner& owner)
      : context_(context), owner_(owner) {}

  // The owner sets whether the store is known to be damaged. While it is, the store's readers return only data that
  // they can verify (docs/decisions/0086).
  void set_known(bool is_known) { is_known_ = is_known; }
  bool is_known() const { return is_known_; }
  // Fails with kCorruption if is_known(). Call it before starting a `git` process whose output neither this server nor
  // the client can verify.
  Status CheckMayTrustGit() const;

  // Reports to the owner that stored bytes have failed a check.
  void Report(const Error& damage) const { owner_.on_damage(damage); }
  // Returns the result of reading stored bytes, and reports it if it is kCorruption.
  template <class T>
  Result<T> Reported(Result<T> read) const {
    if (!read && read.error().code() == Code::kCorruption) {
      Report(read.error());
    }
    return read;
  }

  // Looks for damage after an operation on the store has failed with the message `failure`. Compares the files with the
  // inventory, reads the objects that the message names, and verifies the checksums of indexes.
  void Examine(std::string_view failure);
  // Returns the result of an operation, and examines its error unless that is about time or resources.
  template <class T>
  Result<T> Examined(Result<T> outcome) {
    if (!outcome && MayBeDamage(outcome.error())) {
      Examine(outcome.error().message());
    }
    return outcome;
  }
  // Verifies the checksums of packs. Call it when another server has refused a pack that Git made from this store.
  void ExaminePacks();
  // Returns the callback with which a git::PackStreamCheck tests the object ids of one pack that Git makes from this
  // store. An entry with a flipped type hashes to an id that the store lacks. At the first such id the callback
  // verifies the store's packs, and returns false if one is damaged.
  std::function<bool(const git::ObjectId&)> NewIdCheck();

 private:
  // Rotation lets successive calls verify a list of files in round-robin order. Clients can cause failures at will, so
  // each call adds only some bytes to `credit`. A larger file is still verified, and makes `credit` negative.
  struct Rotation {
    std::string last{};  // The path that was verified last.
    std::int64_t credit = 64 << 20;
  };

  static bool MayBeDamage(const Error& error);
  Status CheckObject(const git::ObjectId& id);
  // These functions return false if they have reported damage.
  bool VerifyFiles(std::vector<std::string> paths, Rotation& rotation, std::int64_t earned);
  bool VerifyFile(const std::string& path);

  internal::StoreContext& context_;
  const StoreOwner& owner_;
  std::atomic<bool> is_known_{false};
  Mutex mutex_;  // Guards the rotations. Not held while a file is read.
  Rotation indexes_;
  Rotation packs_;
};

}  // namespace quorate::objects
