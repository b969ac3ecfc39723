// Inventory lists the files that an object store should have.
//
// The store's owner, the partition, saves the inventory outside the store. So a store that has lost a pack or its whole
// folder can be distinguished from one that never had it. See docs/formats/objects.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects {

struct Inventory {
  struct Pack {
    std::uint64_t pack_bytes = 0;
    std::uint64_t index_bytes = 0;
    // The pack's files are durable once the objects of this log entry are. The value 0 means that the files were
    // synced.
    Lsn entry{};
  };

  // Removes the packs of entries after `durable`, which a power cut may have lost. The log brings their objects again.
  void ForgetAfter(Lsn durable);

  // Compares the inventory with the object directory `objects`. Fails with kCorruption, and names the first difference.
  // Reads no pack. Blocks.
  Status Compare(env::FileSystem& files, const std::string& objects) const;
  Status CompareInfoFile(env::FileSystem& files, const std::string& objects,
                         const std::string& name) const;

  std::map<std::string, Pack> packs{};  // The key is the pack's name without a suffix.
  // The CRC-32C values of info/dropped and info/origin, which have no checksums of their own. A file has two accepted
  // values while it is being replaced. An absent file counts as empty.
  std::map<std::string, std::set<std::uint32_t>> info_files{};
  // True if the packs are known to have every object that the references reach. False if the inventory was taken from
  // the folder and awaits that check.
  bool verified = false;
};

// Returns the CRC-32C of a file, for Inventory::info_files. An absent file counts as empty.
Result<std::uint32_t> ChecksumOfInfoFile(env::FileSystem& files, const std::string& path);

// StoreOwner holds the state and the callbacks that a store needs from its owner. The store calls the functions on any
// thread, and they must not call the store.
struct StoreOwner {
  // The inventory that the owner has saved. With nullopt, the store builds one from its folder.
  std::optional<Inventory> inventory{};
  // Saves the inventory. A crash must preserve a prefix of the saves that includes every save with `sync`.
  std::function<Status(const Inventory&, bool sync)> save = [](const Inventory&, bool) {
    return Ok();
  };
  // The store calls this when it finds missing or damaged objects.
  std::function<void(const Error&)> on_damage = [](const Error&) {};
  // The store calls this after it has removed its derived indexes (derived_indexes.h). Answers that Git made from them
  // may be wrong.
  std::function<void(const Error&)> on_indexes_discarded = [](const Error&) {};
  // Returns whether a fork or the origin is missing on this disk. If so, a repack leaves one large pack as it is, so
  // that the relative can hard-link it once it is copied here.
  std::function<bool()> has_absent_relative = [] { return false; };
};

}  // namespace quorate::objects
