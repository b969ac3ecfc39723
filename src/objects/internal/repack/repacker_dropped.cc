// How the bytes of objects leave the packs, after an entry of the log has removed the objects.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <string_view>
#include <type_traits>
#include <utility>

#include "env/posix/mapped_file.h"
#include "git/pack/pack_index.h"
#include "objects/internal/repack/pack_layout.h"
#include "objects/internal/repack/repack_plan.h"
#include "objects/internal/repack/repacker.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

// Returns what `use` makes of the index of a pack. Only the pages that it touches are read.
template <class Use, class T = std::invoke_result_t<Use, const git::PackIndex&>>
Result<T> WithIndexOf(const StoreContext& context, const PackFile& pack, const Use& use) {
  const auto file = QUORATE_TRY(env::MappedFile::Open(context.packs() + "/" + pack.name + ".idx"));
  if (const auto index = git::PackIndex::Parse(context.format, file->bytes())) {
    if (T result = use(*index); !file->failed()) {
      return result;
    }
  }
  return Error(Code::kCorruption, "the index of " + pack.name + " cannot be read");
}

// Walks the shorter list. A fork keeps dropped objects for good, and each of its repacks comes here.
std::vector<std::uint64_t> OffsetsOfDropped(git::ObjectFormat format, const git::PackIndex& index,
                                            const NameSet& dropped) {
  std::vector<std::uint64_t> offsets;
  if (dropped.count() < index.names().count()) {
    for (std::size_t i = 0; i < dropped.count(); ++i) {
      if (const auto position =
              index.names().Find(git::ObjectId::FromRaw(format, dropped.At(i)).value())) {
        offsets.push_back(index.OffsetAt(*position));
      }
    }
    return offsets;
  }
  for (std::uint32_t position = 0; position < index.names().count(); ++position) {
    if (dropped.Contains(index.names().At(position))) {
      offsets.push_back(index.OffsetAt(position));
    }
  }
  return offsets;
}

Result<std::size_t> CountDropped(const StoreContext& context, const PackFile& pack,
                                 const NameSet& dropped) {
  return WithIndexOf(context, pack, [&](const git::PackIndex& index) {
    return OffsetsOfDropped(context.format, index, dropped).size();
  });
}

// An object ends where the next one begins.
std::uint64_t CountDroppedBytes(const PackFile& pack, const git::PackIndex& index,
                                const std::vector<std::uint64_t>& offsets) {
  struct Extent {
    std::uint64_t begin;
    std::uint64_t end;
  };
  std::vector<Extent> dropped;
  dropped.reserve(offsets.size());
  for (const std::uint64_t offset : offsets) {
    dropped.push_back({.begin = std::min(offset, pack.bytes), .end = pack.bytes});
  }
  std::ranges::sort(dropped, {}, &Extent::begin);
  for (std::uint32_t i = 0; i < index.names().count() && !dropped.empty(); ++i) {
    const std::uint64_t offset = index.OffsetAt(i);
    if (auto at = std::ranges::lower_bound(dropped, offset, {}, &Extent::begin);
        at != dropped.begin()) {
      --at;
      at->end = std::min(at->end, offset);
    }
  }
  std::uint64_t bytes = 0;
  for (const Extent& extent : dropped) {
    bytes += extent.end - extent.begin;
  }
  return std::min(bytes, pack.bytes);
}

Result<std::uint64_t> CountLiveBytes(const StoreContext& context, const PackFile& pack,
                                     const NameSet& dropped) {
  return WithIndexOf(context, pack, [&](const git::PackIndex& index) {
    return pack.bytes -
           CountDroppedBytes(pack, index, OffsetsOfDropped(context.format, index, dropped));
  });
}

// The space that the pack needs if it is written again without `dropped`.
Result<std::uint64_t> EstimateRewrite(const StoreContext& context, const PackFile& pack,
                                      const NameSet& dropped) {
  constexpr std::uint64_t kIndexBytesPerObject = 100;  // In its own index, and those of all packs.
  const std::uint64_t live = pack.objects - QUORATE_TRY(CountDropped(context, pack, dropped));
  return QUORATE_TRY(CountLiveBytes(context, pack, dropped)) + live * kIndexBytesPerObject;
}

// Writing a shared pack again frees nothing while another store keeps it. So little of it may be left, and a good part gone.
Result<bool> IsWorthUnsharing(const StoreContext& context, const PackFile& pack,
                              const NameSet& dropped, std::uint64_t dropped_here) {
  constexpr std::uint64_t kEntryBytesMin = 8;
  if ((pack.objects - dropped_here) * kEntryBytesMin >= kSharedBytesMin) {
    return false;  // Saves reading all offsets.
  }
  const std::uint64_t live = QUORATE_TRY(CountLiveBytes(context, pack, dropped));
  return live < kSharedBytesMin && live <= pack.bytes / 4 * 3;
}

}  // namespace

// Dropped objects stay in a pack while the log names it, or while a fork shares it.
Result<std::uint64_t> Repacker::MeasureLiveBytes() {
  QUORATE_TRY(context_.flush.Run());
  const auto hold = context_.git_readers.Enter();  // The listed files stay.
  const NameSet dropped(context_.format, context_.dropped.Names());
  std::uint64_t bytes = 0;
  for (const PackFile& pack : QUORATE_TRY(List())) {
    bytes += dropped.empty() ? pack.bytes : QUORATE_TRY(CountLiveBytes(context_, pack, dropped));
  }
  return bytes;
}

// Also reads the packs that wait for their removal.
Result<bool> Repacker::HasAnyOf(const std::string& names, bool shared) {
  const auto hold = context_.git_readers.Enter();  // The listed files stay.
  const NameSet wanted(context_.format, names);
  for (const PackFile& pack : QUORATE_TRY(ListPacks(context_.files, context_.packs()))) {
    if (pack.is_shared == shared && QUORATE_TRY(CountDropped(context_, pack, wanted)) > 0) {
      return true;
    }
  }
  return false;
}

// Those of `packs` that should be written again without what was dropped.
Result<std::vector<PackFile>> Repacker::FindDropped(const std::vector<PackFile>& packs,
                                                    const RepackRequest& request) {
  std::vector<PackFile> found;
  if (!context_.dropped.any() || !IsDropDurable(request)) {
    return found;
  }
  QUORATE_TRY(
      context_.inventory.Compare());  // An older list may name objects that were pushed again.
  const NameSet dropped(context_.format, context_.dropped.Names());
  const NameSet unshared(context_.format, NamesToUnshare(request));
  for (const PackFile& pack : packs) {
    const std::uint64_t common = QUORATE_TRY(CountDropped(context_, pack, dropped));
    const bool shared = pack.is_shared && QUORATE_TRY(CountDropped(context_, pack, unshared)) == 0;
    if (common > 0 && (!shared || QUORATE_TRY(IsWorthUnsharing(context_, pack, dropped, common)))) {
      found.push_back(pack);
    }
  }
  return found;
}

// The dropped objects that must also leave shared packs. Raw, and in order.
std::string Repacker::NamesToUnshare(const RepackRequest& request) const {
  if (!request.unshares || request.purged.empty()) {
    return request.unshares ? context_.dropped.Names() : std::string();
  }
  std::set<std::string_view> sorted;
  for (const git::ObjectId& id : request.purged) {
    if (id.format() == context_.format && context_.dropped.Contains(id)) {
      sorted.insert(id.raw());
    }
  }
  return fmt::to_string(fmt::join(sorted, ""));
}

Result<bool> Repacker::HasAnyOf(const PackFile& pack, const std::string& names) {
  return QUORATE_TRY(CountDropped(context_, pack, NameSet(context_.format, names))) > 0;
}

Result<std::uint64_t> Repacker::EstimateBytesWithout(const PackFile& pack,
                                                     const std::string& omitted) {
  return EstimateRewrite(context_, pack, NameSet(context_.format, omitted));
}

// For a disk without room for all. Those that need least come first, and free space for the others in the next run.
Result<std::vector<PackFile>> Repacker::ChooseErasable(const std::vector<PackFile>& with_dropped,
                                                       const RepackRequest& request) {
  const NameSet dropped(context_.format, context_.dropped.Names());
  std::multimap<std::uint64_t, const PackFile*> by_need;
  for (const PackFile& pack : with_dropped) {
    by_need.emplace(QUORATE_TRY(EstimateRewrite(context_, pack, dropped)), &pack);
  }
  std::vector<PackFile> chosen;
  std::uint64_t used = 0;
  std::uint64_t lacking = std::numeric_limits<std::uint64_t>::max();
  for (const auto& [need, pack] : by_need) {
    // A shared file stays on the disk until its last store has replaced it, which only a person can arrange.
    const std::uint64_t room = std::max(
        request.bytes_max, pack->is_shared && !request.unshares ? 0 : request.bytes_max_in_need);
    if (used + need <= room) {
      used += need;
      chosen.push_back(*pack);
    } else {
      lacking = std::min(lacking, used + need - room);
    }
  }
  if (chosen.empty()) {
    return Error(Code::kResourceExhausted,
                 fmt::format("erasing removed objects needs {} MiB more free space on the disk",
                             (lacking >> 20) + 1));
  }
  return chosen;
}

// The objects of `packs` that a shared pack beside them has too. A damaged one does not count.
Result<std::vector<git::ObjectId>> Repacker::FindAlsoShared(const std::vector<PackFile>& packs) {
  std::vector<git::ObjectId> found;
  const auto add_common = [&](const git::PackIndex& shared, const git::PackIndex& own) {
    for (std::uint32_t i = 0; i < own.names().count(); ++i) {
      if (const git::ObjectId id = own.names().At(i); shared.names().Find(id)) {
        found.push_back(id);
      }
    }
    return true;
  };
  for (const PackFile& other : QUORATE_TRY(List())) {
    const std::string path = context_.packs() + "/" + other.name;
    if (!other.is_shared || std::ranges::count(packs, other.name, &PackFile::name) > 0 ||
        !VerifyChecksum(context_.files, context_.format, path + ".idx") ||
        !VerifyChecksum(context_.files, context_.format, path + ".pack")) {
      continue;
    }
    for (const PackFile& pack : packs) {
      Result<bool> compared = false;
      QUORATE_TRY(WithIndexOf(context_, other, [&](const git::PackIndex& shared) {
        compared = WithIndexOf(context_, pack,
                               [&](const git::PackIndex& own) { return add_common(shared, own); });
        return true;
      }));
      QUORATE_TRY(compared);
    }
  }
  return found;
}

// Raw, and in order.
std::string Repacker::NamesOfDroppedAnd(std::vector<git::ObjectId> others) const {
  const NameSet dropped(context_.format, context_.dropped.Names());
  std::ranges::sort(others, {}, &git::ObjectId::raw);
  others.erase(std::unique(others.begin(), others.end()), others.end());
  std::string names;
  std::size_t next = 0;
  for (const git::ObjectId& id : others) {
    for (; next < dropped.count() && dropped.At(next) <= id.raw(); ++next) {
      names += dropped.At(next) == id.raw() ? std::string_view() : dropped.At(next);
    }
    names += id.raw();
  }
  return names.append(dropped.names(), next * git::RawSize(context_.format));
}

// As `git pack-objects` reads them.
Result<std::string> Repacker::NamesWithout(const std::vector<PackFile>& packs,
                                           std::string omitted) {
  const NameSet except(context_.format, std::move(omitted));
  PackLayout layout(context_.format);
  for (const PackFile& pack : packs) {
    QUORATE_TRY(layout.AddPack(context_.packs() + "/" + pack.name, except));
  }
  return layout.ListNames();
}

// The log may still have an entry that builds on the object, and that a start would redo.
bool Repacker::IsDropDurable(const RepackRequest& request) const {
  return context_.dropped.newest() <= std::max(request.durable, request.durable_here);
}

// Once no file has them. Entries up to `newest` had dropped something when this run began.
Status Repacker::ForgetDropped(Lsn newest, const RepackRequest& request) {
  if (!context_.dropped.any() || !IsDropDurable(request)) {
    return Ok();
  }
  const NameSet dropped(context_.format, context_.dropped.Names());
  std::vector<PackFile> with_dropped;
  for (PackFile& pack : QUORATE_TRY(ListWithRetired())) {
    if (QUORATE_TRY(CountDropped(context_, pack, dropped)) > 0) {
      with_dropped.push_back(std::move(pack));
    }
  }
  // What is left shall stay. Others wait for the log, which still names them, or for a reader.
  if (QUORATE_TRY(FindDropped(with_dropped, request)).empty()) {
    const MutexLock lock(mutex_);
    swept_ = std::max(swept_, newest);
    spared_.clear();
    for (const PackFile& pack : with_dropped) {
      spared_.insert(pack.name);
    }
  }
  if (!with_dropped.empty()) {
    return Ok();
  }
  context_.packed.OnAllChanged();  // Open files of removed packs still have them.
  context_.dropped.Forget(newest);
  return context_.dropped.Save();
}

}  // namespace quorate::objects::internal
