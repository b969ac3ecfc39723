#include "objects/internal/receive/side_packs.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string_view>

#include "base/fault_point.h"
#include "git/pack/pack_format.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

constexpr std::string_view SuffixOf(PackPart part) {
  return part == PackPart::kPack ? ".pack" : ".idx";
}

// Writes one part to `path`, and passes its bytes to `check`.
template <class Check>
Status Receive(StoreContext& context, const std::string& path, PackPart part, const ReadPiece& read,
               Check& check) {
  const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(context.files.NewFile(path));
  for (std::uint64_t at = 0;;) {
    const std::string piece = QUORATE_TRY(read(part, at));
    if (piece.empty()) {
      break;
    }
    check.Update(piece);
    QUORATE_TRY(file->Append(piece));
    at += piece.size();
  }
  QUORATE_TRY(file->Close());
  return context.files.Sync(path);
}

bool IsHex(std::string_view text) {
  return std::ranges::all_of(
      text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

// An earlier entry may have installed the same pack. It then stays for this one, too.
bool HasSidePack(StoreContext& context, const NamedPack& pack) {
  const bool may_be_installed = context.pack_table.KeepFor(InstalledName(pack.digest), pack.entry);
  const auto has = [&](PackPart part) {
    return context.files.Exists(context.StagedPath(pack.digest, SuffixOf(part))) ||
           (may_be_installed &&
            context.files.Exists(context.InstalledPath(pack.digest, SuffixOf(part))));
  };
  return has(PackPart::kPack) && has(PackPart::kIndex);
}

// Also syncs the folders that lead there, because the store may be new.
Status SyncStagedNames(StoreContext& context) {
  QUORATE_TRY(context.files.Sync(context.staged()));
  QUORATE_TRY(context.files.Sync(context.root));
  return context.files.Sync(std::filesystem::path(context.root).parent_path().string());
}

}  // namespace

// Other threads see the names before they are durable. After a failure that stays so, and so does the count.
Status PlaceStaged(StoreContext& context, const Sha256Digest& digest, const std::string& pack,
                   const std::string& index) {
  ++context.unsynced_names;
  QUORATE_TRY(context.files.Rename(pack, context.StagedPath(digest, ".pack")));
  QUORATE_FAULT("git.persist_between_files");
  QUORATE_TRY(context.files.Rename(index, context.StagedPath(digest, ".idx")));
  QUORATE_TRY(SyncStagedNames(context));
  --context.unsynced_names;
  return Ok();
}

bool KeepSidePack(StoreContext& context, const NamedPack& pack) {
  if (!HasSidePack(context, pack)) {
    return false;
  }
  context.staged_packs.Keep(pack);
  if (HasSidePack(context, pack)) {
    return context.unsynced_names == 0 || SyncStagedNames(context).has_value();
  }
  context.staged_packs.Forget(pack.digest);  // A refused push has removed it just now.
  return false;
}

// It may be installed between the two looks.
Result<std::string> ReadSidePack(const StoreContext& context, const Sha256Digest& digest,
                                 PackPart part, std::uint64_t offset, std::size_t size_max) {
  Result<std::string> piece =
      context.files.ReadRange(context.StagedPath(digest, SuffixOf(part)), offset, size_max);
  if (!piece && piece.error().code() == Code::kNotFound) {
    return context.files.ReadRange(context.InstalledPath(digest, SuffixOf(part)), offset, size_max);
  }
  return piece;
}

Status CopySidePack(StoreContext& context, const NamedPack& pack, const ReadPiece& read) {
  const Sha256Digest& digest = pack.digest;
  QUORATE_TRY(context.Prepare());
  const std::string scratch = context.incoming() + "/copy-" + digest.ToHex();
  const auto copy = [&]() -> Status {
    Sha256Hasher hasher;
    QUORATE_TRY(Receive(context, scratch + ".pack", PackPart::kPack, read, hasher));
    if (hasher.Finish() != digest) {
      return Error(Code::kCorruption, "the copy of pack " + digest.ToHex() + " has other bytes");
    }
    git::TrailerCheck index(context.format);
    QUORATE_TRY(Receive(context, scratch + ".idx", PackPart::kIndex, read, index));
    if (!index.Finish()) {
      return Error(Code::kCorruption, "the index of pack " + digest.ToHex() + " is damaged");
    }
    QUORATE_FAULT("git.copy_before_place");
    context.staged_packs.Keep(pack);  // Before anything could remove it.
    return PlaceStaged(context, digest, scratch + ".pack", scratch + ".idx");
  };
  Status copied = copy();
  if (!copied) {
    static_cast<void>(context.files.RemoveAll(scratch + ".pack"));
    static_cast<void>(context.files.RemoveAll(scratch + ".idx"));
  }
  return copied;
}

Result<std::vector<StoredFile>> ListObjectFiles(const StoreContext& context) {
  std::vector<StoredFile> found;
  const auto add = [&](const std::string& folder, const auto& wanted) -> Status {
    for (const std::string& name :
         QUORATE_TRY(context.files.ListIfPresent(context.objects() + "/" + folder))) {
      if (wanted(name)) {
        const std::string path = folder + "/" + name;
        const std::uint64_t size =
            QUORATE_TRY(context.files.FileSize(context.objects() + "/" + path));
        found.push_back({.name = path, .size = size});
      }
    }
    return Ok();
  };
  // Asked before the folder is read, which then has the packs that replace them.
  const std::set<std::string> retired = context.pack_table.ListRetired();
  QUORATE_TRY(add("pack", [&retired](const std::string& name) {
    return name.starts_with("pack-") && (name.ends_with(".pack") || name.ends_with(".idx")) &&
           !retired.contains(name.substr(0, name.rfind('.')));
  }));
  for (const std::string_view record : {kDroppedFile, kOriginFile}) {
    const std::string path = context.objects() + "/" + std::string(record);
    if (context.files.Exists(path)) {
      found.push_back(
          {.name = std::string(record), .size = QUORATE_TRY(context.files.FileSize(path))});
    }
  }
  // A store may still have loose objects.
  for (const std::string& folder : QUORATE_TRY(context.files.ListIfPresent(context.objects()))) {
    if (folder.size() == 2 && IsHex(folder)) {
      QUORATE_TRY(add(folder, [](const std::string& name) { return IsHex(name); }));
    }
  }
  return found;
}

}  // namespace quorate::objects::internal

namespace quorate::objects {

std::optional<std::string> NameOfCopy(std::string_view name) {
  if (name == kDroppedFile || name == kOriginFile) {
    return std::string(name);
  }
  const std::size_t slash = name.find('/');
  if (slash == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string_view folder = name.substr(0, slash);
  const std::string_view file = name.substr(slash + 1);
  if (folder.size() == 2 && internal::IsHex(folder) && !file.empty() && internal::IsHex(file)) {
    return std::string(name);
  }
  const std::size_t dot = file.find('.');
  constexpr std::string_view kPrefix = "pack-";
  if (folder != "pack" || dot == std::string_view::npos || !file.starts_with(kPrefix) ||
      (file.substr(dot) != ".pack" && file.substr(dot) != ".idx")) {
    return std::nullopt;
  }
  // Without the entry of the other node's log, which would mean something else here.
  std::string_view stem = file.substr(kPrefix.size(), dot - kPrefix.size());
  if (internal::NewestEntryOf(file)) {
    stem.remove_prefix(stem.find('-') + 1);
  }
  if (stem.empty() || !internal::IsHex(stem)) {
    return std::nullopt;
  }
  return "pack/" + std::string(kPrefix) + std::string(stem) + std::string(file.substr(dot));
}

}  // namespace quorate::objects
