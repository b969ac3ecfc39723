#include "objects/internal/receive/thin_bases.h"

#include <functional>
#include <utility>

#include "base/bytes.h"
#include "env/posix/mapped_file.h"
#include "git/pack/pack_writer.h"

namespace quorate::objects::internal {
namespace {

constexpr std::uint64_t kDeflatedAtOnceMax = 1 << 20;

bool IsWholeAndIntact(const PackedForm& form, std::uint64_t size) {
  return !form.base && form.size == size &&
         (form.entry.empty() || git::Crc32(form.entry) == form.crc);
}

}  // namespace

ThinBases::ThinBases(StoreContext& context, const StoredVersions& stored, git::ScannedPack& pack,
                     std::string path)
    : context_(context),
      stored_(stored),
      pack_(pack),
      path_(std::move(path)),
      written_(pack.end),
      sink_([this](std::string_view bytes) {
        return context_.files.WriteAt(path_, std::exchange(written_, written_ + bytes.size()),
                                      bytes);
      }),
      end_(pack.end) {
}

Result<std::optional<git::OutsideBase>> ThinBases::Find(const git::ObjectId& id) {
  const std::optional<SharedObject> object = QUORATE_TRY(stored_.Find(id));
  if (!object) {
    return std::optional<git::OutsideBase>();
  }
  // The other replicas get this copy, so it must be right.
  if (!git::HashesTo(id, object->type, object->content)) {
    const Error damage(Code::kCorruption, "object " + id.ToHex() + " does not hash to its name");
    context_.damage.Report(damage);
    return damage;
  }
  QUORATE_TRY(Add(id, *object));
  return std::optional(git::OutsideBase{object->type, {object->content, object->owner}});
}

Status ThinBases::Add(const git::ObjectId& id, const SharedObject& object) {
  if (const MutexLock lock(mutex_); !ids_.insert(id).second) {
    return Ok();
  }
  const std::uint64_t size = object.content.size();
  const Result<std::optional<PackedForm>> form = context_.reader.FindForm(id);
  const bool copies = form && *form && IsWholeAndIntact(**form, size);
  const bool streams = !copies && size > kDeflatedAtOnceMax;
  const std::string deflated = copies || streams ? "" : git::DeflateQuickly(object.content);

  const MutexLock lock(mutex_);
  entries_.push_back({.offset = end_, .type = object.type, .id = id, .size = size});
  QUORATE_TRY(Append(git::EntryHead(static_cast<int>(object.type), size)));
  if (streams) {
    return git::DeflateInto(object.content, std::bind_front(&ThinBases::Append, this));
  }
  return Append(copies ? (*form)->stream : deflated);
}

// Appends to the newest entry.
Status ThinBases::Append(std::string_view bytes) {
  entries_.back().crc = git::Crc32(bytes, entries_.back().crc);
  end_ += bytes.size();
  return sink_.Add(bytes);
}

Status ThinBases::Finish() {
  const MutexLock lock(mutex_);
  if (entries_.empty()) {
    return Ok();
  }
  QUORATE_TRY(sink_.Flush());
  pack_.entries.insert(pack_.entries.end(), entries_.begin(), entries_.end());
  pack_.end = end_;
  if (pack_.entries.size() >= git::ScannedEntry::kNone) {
    return git::BadPack("it has too many objects");
  }
  std::string count;
  AppendBigEndian32(count, static_cast<std::uint32_t>(pack_.entries.size()));
  QUORATE_TRY(ForClient(context_.files.WriteAt(path_, git::kPackHeaderSize - count.size(), count)));
  return WriteChecksum();
}

Status ThinBases::WriteChecksum() const {
  const auto file = QUORATE_TRY(env::MappedFile::Open(path_));
  git::PackHasher hasher(pack_.format);
  hasher.Update(file->bytes().substr(0, git::kPackHeaderSize));
  for (std::uint32_t position = 0; position < pack_.entries.size(); ++position) {
    const git::ScannedEntry& entry = pack_.entries[position];
    const std::string_view bytes =
        file->bytes().substr(entry.offset, pack_.EndOf(position) - entry.offset);
    // The new checksum would vouch for the damage on every replica.
    if (git::Crc32(bytes) != entry.crc) {
      return Error(Code::kInternal, "the disk has changed a part of the pack");
    }
    hasher.Update(bytes);
  }
  return ForClient(context_.files.WriteAt(path_, pack_.end, hasher.Finish()));
}

}  // namespace quorate::objects::internal
