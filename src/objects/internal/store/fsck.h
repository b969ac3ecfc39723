// Fsck looks for damage in a store, with stock Git. It has these steps:
//
//   folders      each can be listed. An error of the disk counts as damage in every step
//   indexes      damaged derived indexes are removed, and do not count as damage
//   inventory    the store has each file that it should have
//   packs        `git index-pack --verify` reads every byte of every pack, and hashes its objects. The server's own
//                reader must understand the head of each entry
//   loose        each object is read, and hashed
//   references   `git fsck --connectivity-only` follows them to every object that they need
//
// It changes no object. The store serves requests meanwhile, and housekeeping may replace packs. The memory
// of the `git` processes grows with the number of objects, by about 100 bytes for each.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "objects/fsck.h"
#include "objects/internal/common/git_child.h"

namespace quorate::objects::internal {

struct StoreContext;

// Each instance runs one check.
class Fsck {
 public:
  Fsck(StoreContext& context, const FsckRequest& request) : context_(context), request_(request) {}

  Result<FsckReport> Run();

 private:
  // Runs `git` with low priority, and calls a function for each line that it writes. Returns its exit
  // status.
  using OnLine = std::function<void(std::string_view line)>;
  Result<int> RunGit(const GitPlace& place, std::vector<std::string> arguments, OnLine on_output,
                     OnLine on_error);

  Status CheckAll();
  Status CheckPacks();
  Status CheckPack(const std::string& name);
  Status CheckLooseObjects();
  Status CheckReferences(const GitPlace& place);
  void ReadFsckError(std::string_view line);
  Status NamePacksWithoutIndex();

  void Add(Damage::Kind kind, std::string_view name, std::string_view reason);
  void Tell(std::string_view line) const;

  StoreContext& context_;
  const FsckRequest& request_;
  FsckReport report_;
  std::string failure_;  // The first error of `git fsck` that names no damage.
};

}  // namespace quorate::objects::internal
