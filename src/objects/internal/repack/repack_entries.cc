#include "objects/internal/repack/repack_entries.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/bytes.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_index.h"
#include "git/pack/zlib.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/fetch/pack_stream.h"
#include "objects/internal/read/pack_view.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

// Reads one pack of a repack.
class RepackSourceReader {
 public:
  RepackSourceReader(StoreContext& context, const git::PackIndex& index, std::string_view pack)
      : format_(context.format),
        index_(index),
        pack_(pack),
        view_(format_, index, pack, *context.cache),
        types_(index.names().count()) {}

  Status AddTo(RepackEntries& entries, const std::stop_token& cancelled);

 private:
  Result<git::ObjectType> TypeAt(std::uint32_t position);

  const git::ObjectFormat format_;
  const git::PackIndex& index_;
  const std::string_view pack_;
  const PackView view_;
  std::vector<std::optional<git::ObjectType>> types_;  // By position, as far as they are known.
  std::vector<std::uint32_t> chain_;
};

Status RepackSourceReader::AddTo(RepackEntries& entries, const std::stop_token& cancelled) {
  std::vector<std::uint32_t> positions(types_.size());
  std::iota(positions.begin(), positions.end(), 0);
  std::ranges::sort(positions, {},
                    [this](std::uint32_t position) { return index_.OffsetAt(position); });
  const auto source = static_cast<std::uint32_t>(entries.sources.size() - 1);
  for (const std::uint32_t position : positions) {
    if (cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the repack was cancelled");
    }
    const git::ObjectId id = index_.names().At(position);
    PackedForm form = QUORATE_TRY(view_.FormAt(position));
    if (form.entry.size() <= kCheckedEntryBytesMax && git::Crc32(form.entry) != form.crc) {
      return WrongCrc(id);
    }
    entries.Offer(id, QUORATE_TRY(TypeAt(position)), std::move(form), source);
  }
  return Ok();
}

Result<git::ObjectType> RepackSourceReader::TypeAt(std::uint32_t position) {
  while (!types_[position]) {
    const std::optional<git::ObjectId> base = QUORATE_TRY(view_.FormAt(position)).base;
    if (!base) {
      types_[position] =
          QUORATE_TRY(git::ParsePackEntry(format_, pack_, index_.OffsetAt(position))).type;
      continue;
    }
    const std::optional<std::uint32_t> next = index_.names().Find(*base);
    if (!next || chain_.size() == types_.size()) {
      return Error(Code::kCorruption,
                   "the deltas of object " + base->ToHex() + " have no whole base");
    }
    chain_.push_back(std::exchange(position, *next));
  }
  for (; !chain_.empty(); chain_.pop_back()) {
    types_[chain_.back()] = types_[position];
  }
  return *types_[position];
}

// The name of a repacked pack has its checksum, and that of a pushed one has its digest.
RepackEntries::Search SearchOfPack(const PackFile& pack, const git::PackIndex& index) {
  // Most objects of a larger pack have their former versions beside them.
  constexpr std::uint64_t kPushObjectsMax = 10'000;
  if (NewestEntryOf(pack.name)) {
    return RepackEntries::Search::kNone;
  }
  const bool is_repacked = pack.name.ends_with(HexEncode(index.pack_checksum()));
  return is_repacked || pack.objects > kPushObjectsMax ? RepackEntries::Search::kDone
                                                       : RepackEntries::Search::kInside;
}

}  // namespace

Result<RepackEntries> RepackEntries::Read(StoreContext& context, const std::vector<PackFile>& packs,
                                          const std::stop_token& cancelled) {
  RepackEntries entries;
  for (const PackFile& pack : packs) {
    const std::string path = context.packs() + "/" + pack.name;
    Source& source = entries.sources.emplace_back();
    source.index = QUORATE_TRY(env::MappedFile::Open(path + ".idx"));
    source.pack = QUORATE_TRY(env::MappedFile::Open(path + ".pack"));
    const std::optional<git::PackIndex> index =
        git::PackIndex::Parse(context.format, source.index->bytes());
    if (!index) {
      return Error(Code::kCorruption, path + ".idx cannot be read");
    }
    source.search = SearchOfPack(pack, *index);
    RepackSourceReader reader(context, *index, source.pack->bytes());
    if (Status added = reader.AddTo(entries, cancelled); !added) {
      return std::move(added).error().Wrap(path + ".pack");
    }
  }
  return entries;
}

Item RepackEntries::Offer(const git::ObjectId& id, git::ObjectType type, PackedForm form,
                          std::uint32_t source) {
  const Item item = items.FindOrAdd(id, type);
  if (item == forms.size()) {
    items.sent.Add(item);
    forms.push_back(std::move(form));
    source_of.push_back(source);
    return item;
  }
  // The other pack may have it only as a base.
  if (source != kNoSource && sources[source].search < SearchOf(item)) {
    source_of[item] = source;
  }
  if (form.base.has_value() != forms[item]->base.has_value()) {
    if (form.base) {
      std::swap(form, *forms[item]);
    }
    also_whole.try_emplace(item, std::move(form));
  }
  return item;
}

bool RepackEntries::are_readable() const {
  return std::ranges::none_of(sources, [](const Source& source) {
    return source.index->failed() || source.pack->failed();
  });
}

}  // namespace quorate::objects::internal
