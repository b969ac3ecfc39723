// A shadow is a folder with symbolic links to the objects of a store that must not change. An ObjectStore on the shadow
// can install the packs of a log, because a store replaces files and never writes into one. A hard link would change the
// file's ctime, and needs a writable file system.
//
// Calls block.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "git/object/object_id.h"

namespace quorate::objects {

struct ShadowOptions {
  std::string from;  // The absolute root of the store, which need not exist.
  std::string to;    // The absolute path of the shadow, which must not exist yet.
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  // A power cut may have torn the packs into which log entries after this one were flushed.
  Lsn durable{};
};

struct Shadow {
  std::vector<std::string> damage{};  // Each string describes one fault of the store's files.
  bool is_verified = true;            // Every object is in a pack that matches its checksum.
  // False if the list of dropped objects is unreadable. Unreachable objects may then be purged ones.
  bool knows_removals = true;
  // False if the record of the origin is unreadable. The store may then be a fork that has inherited objects.
  bool knows_origin = true;
};

// Creates the shadow. Reads all packs, and rebuilds lost indexes. If Git would refuse a pack, the shadow gets a new
// pack with its readable objects instead. The shadow gets neither derived indexes nor LFS files.
Result<Shadow> MakeShadow(const ShadowOptions& options, env::FileSystem& files,
                          env::ChildLauncher& children);

struct SalvagedPack {
  std::vector<git::ObjectId> objects{};
  // A sentence that states how many objects cannot be read. It is empty if the pack's header counts no more than
  // `objects`.
  std::string loss{};
};
// Adds the readable objects of a pack to the shadow at `root`. The pack may be damaged, and thin. A store that is open on
// the shadow may not find them.
Result<SalvagedPack> SalvageIntoShadow(const std::string& root, git::ObjectFormat format,
                                       std::string_view pack, env::FileSystem& files,
                                       env::ChildLauncher& children);

// Guesses the object format from the files of a store. Use it when the repository's record is lost.
git::ObjectFormat GuessFormatOfStore(const std::string& root, env::FileSystem& files);

}  // namespace quorate::objects
