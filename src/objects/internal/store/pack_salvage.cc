#include "objects/internal/store/pack_salvage.h"

#include <absl/container/flat_hash_set.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "git/object/object.h"
#include "git/pack/delta.h"
#include "git/pack/pack_end.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_stream_check.h"
#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

// RFC 1950: the method is deflate, and the first two bytes are a multiple of 31.
bool BeginsLikeZlib(std::string_view bytes) {
  const auto at = [bytes](std::size_t i) { return unsigned{static_cast<std::uint8_t>(bytes[i])}; };
  return bytes.size() >= 2 && (at(0) & 0x0fU) == 8 && (at(0) << 8U | at(1)) % 31 == 0;
}

class PackSalvage {
 public:
  PackSalvage(StoreContext& store, std::string_view pack)
      : store_(store), pack_(pack), trailer_(git::RawSize(store.format), '\0') {}

  Result<std::vector<git::ObjectId>> Run(const std::string& to) {
    FindEntries();
    for (const Entry& entry : entries_) {
      if (entry.id && entry.head.type) {
        Keep(*entry.id, {.entry = &entry});
        ResolveDeltasOfWhole(entry, *entry.id, *entry.head.type);
      }
    }
    QUORATE_TRY(ResolveThinDeltas());
    QUORATE_TRY(pieces_.empty() ? Ok() : Write(to));
    return std::move(supplied_);
  }

 private:
  struct Entry {
    std::uint64_t offset = 0;
    git::PackEntry head{};
    std::string_view stream{};
    std::optional<git::ObjectId> id{};  // A delta has none.
  };
  // One object of the result: a whole entry, a delta on `base`, or without an entry the store's object `base`.
  struct Piece {
    const Entry* entry = nullptr;
    git::ObjectId base{};
  };
  // A delta whose base is known.
  struct Waiting {
    const Entry* entry = nullptr;
    git::ObjectId base_id{};
    std::shared_ptr<const git::Object> base{};
  };

  // After damage, any byte may begin the next entry.
  void FindEntries() {
    for (std::uint64_t at = git::kPackHeaderSize; at < pack_.size();) {
      const std::optional<Entry> entry = ReadEntry(at);
      at = entry ? entry->head.stream_at + entry->stream.size() : at + 1;
      if (entry) {
        entries_.push_back(*entry);
      }
    }
    for (const Entry& entry : entries_) {
      if (entry.head.base_at) {
        by_offset_[*entry.head.base_at].push_back(&entry);
      } else if (entry.head.base_id) {
        by_id_[*entry.head.base_id].push_back(&entry);
      }
    }
  }

  // Checks the entry as a pack of its own, in constant memory, because its declared size may be damage.
  std::optional<Entry> ReadEntry(std::uint64_t offset) const {
    const Result<git::PackEntry> head = git::ParsePackEntry(store_.format, pack_, offset);
    if (!head || !BeginsLikeZlib(pack_.substr(head->stream_at))) {
      return std::nullopt;
    }
    const std::string_view bytes = pack_.substr(offset, MeasureEntry(pack_.substr(offset)));
    Entry entry{.offset = offset, .head = *head};
    git::PackStreamCheck check(store_.format, [&entry](const git::ObjectId& id) {
      entry.id = id;
      return true;
    });
    if (bytes.empty() || !check.Update(git::PackHead(1)) || !check.Update(bytes) ||
        !check.Update(trailer_) || !check.IsComplete()) {
      return std::nullopt;
    }
    entry.stream = bytes.substr(head->stream_at - offset);
    return entry;
  }

  // Returns the length of the entry with which `rest` begins, or 0 if it is broken or cut off.
  std::size_t MeasureEntry(std::string_view rest) const {
    git::PackEnd end(trailer_.size());
    const Result<std::size_t> head = end.Feed(git::PackHead(1));
    const Result<std::size_t> body = head ? end.Feed(rest) : head;
    const Result<std::size_t> padding = body ? end.Feed(trailer_) : body;
    return padding && end.reached() ? *body + *padding - trailer_.size() : 0;
  }

  // The base of a delta is kept before it, so the deltas of the result form no cycle.
  void Keep(const git::ObjectId& id, const Piece& piece) {
    if (piece.entry != nullptr) {
      supplied_.push_back(id);
    }
    if (kept_.insert(id).second) {
      pieces_.push_back(piece);
    }
  }

  void ResolveDeltasOfWhole(const Entry& entry, const git::ObjectId& id, git::ObjectType type) {
    if (!by_offset_.contains(entry.offset) && !by_id_.contains(id)) {
      return;
    }
    if (Result<std::string> content = git::InflateStored(entry.stream, entry.head.size)) {
      QueueDeltas(&entry, id, {.type = type, .content = *std::move(content)});
      ResolveQueued();
    }
  }

  Status ResolveThinDeltas() {
    std::vector<git::ObjectId> wanted;
    wanted.reserve(by_id_.size());
    for (const auto& [id, deltas] : by_id_) {
      wanted.push_back(id);
    }
    for (const git::ObjectId& id : wanted) {
      Result<git::Object> base = by_id_.contains(id) ? ReadBase(id) : NoBase(id);
      if (base) {
        Keep(id, {.base = id});
        QueueDeltas(nullptr, id, *std::move(base));
        ResolveQueued();
      } else if (base.error().code() != Code::kCorruption) {
        return base.error();
      }
    }
    return Ok();
  }

  static Error NoBase(const git::ObjectId& id) {
    return {Code::kCorruption, "the base " + id.ToHex() + " of a delta is missing"};
  }

  // An intact object may be a delta on one that was removed since.
  Result<git::Object> ReadBase(const git::ObjectId& id) {
    std::optional<git::Object> found =
        QUORATE_TRY(store_.reader.FindForRedo(id, store_.options.object_bytes_max));
    if (!found) {
      return NoBase(id);
    }
    return *std::move(found);
  }

  // `entry` is that of the base, or null.
  void QueueDeltas(const Entry* entry, const git::ObjectId& id, git::Object object) {
    const auto base = std::make_shared<const git::Object>(std::move(object));
    const auto queue = [&](const auto& node) {
      for (std::size_t i = 0; node && i < node.mapped().size(); ++i) {
        waiting_.push_back({.entry = node.mapped()[i], .base_id = id, .base = base});
      }
    };
    if (entry != nullptr) {
      queue(by_offset_.extract(entry->offset));
    }
    queue(by_id_.extract(id));
  }

  // Depth first, so that a base is freed with its last delta.
  void ResolveQueued() {
    while (!waiting_.empty()) {
      const Waiting next = std::move(waiting_.back());
      waiting_.pop_back();
      const Result<std::string> delta =
          git::InflateStored(next.entry->stream, next.entry->head.size);
      Result<std::string> content =
          delta ? git::ApplyDelta(next.base->content, *delta, store_.options.object_bytes_max)
                : delta;
      const Result<git::ObjectId> id =
          content ? git::HashObject(store_.format, next.base->type, *content) : content.error();
      if (id) {
        Keep(*id, {.entry = next.entry, .base = next.base_id});
        QueueDeltas(next.entry, *id, {.type = next.base->type, .content = *std::move(content)});
      }
    }
  }

  // Entries keep their compressed bytes. Deltas name their bases by id, because the offsets change.
  Status Write(const std::string& to) {
    const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(store_.files.NewFile(to));
    git::PackHasher hasher(store_.format);
    const auto append = [&](std::string_view bytes) {
      hasher.Update(bytes);
      return file->Append(bytes);
    };
    QUORATE_TRY(append(git::PackHead(static_cast<std::uint32_t>(pieces_.size()))));
    for (const Piece& piece : pieces_) {
      if (piece.entry == nullptr) {
        const git::Object base = QUORATE_TRY(ReadBase(piece.base));
        QUORATE_TRY(append(git::WholeEntry(base.type, base.content)));
        continue;
      }
      const git::PackEntry& head = piece.entry->head;
      QUORATE_TRY(append(head.type ? git::EntryHead(static_cast<int>(*head.type), head.size)
                                   : git::EntryHead(git::kReferenceDelta, head.size) +
                                         std::string(piece.base.raw())));
      QUORATE_TRY(append(piece.entry->stream));
    }
    QUORATE_TRY(file->Append(hasher.Finish()));
    return file->Close();
  }

  StoreContext& store_;
  const std::string_view pack_;
  const std::string trailer_;
  std::vector<Entry> entries_;  // Does not change after FindEntries().
  // The unresolved deltas, by their bases.
  std::map<std::uint64_t, std::vector<const Entry*>> by_offset_;
  std::map<git::ObjectId, std::vector<const Entry*>> by_id_;
  std::vector<Waiting> waiting_;
  absl::flat_hash_set<git::ObjectId> kept_;
  std::vector<Piece> pieces_;
  std::vector<git::ObjectId> supplied_;
};

}  // namespace

Result<std::vector<git::ObjectId>> SalvagePack(StoreContext& store, std::string_view pack,
                                               const std::string& to) {
  return PackSalvage(store, pack).Run(to);
}

}  // namespace quorate::objects::internal
