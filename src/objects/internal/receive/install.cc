#include "objects/internal/receive/install.h"

#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/fault_point.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/receive/index_pack.h"
#include "objects/internal/receive/quarantined.h"
#include "objects/internal/receive/small_check.h"
#include "objects/object_names.h"

namespace quorate::objects::internal {
namespace {

Error Wrapped(const Error& error, const PackRecord& record) {
  // A pack that was checked before it was committed cannot be malformed now, unless it was damaged.
  const Code code = error.code() == Code::kInvalidArgument ? Code::kCorruption : error.code();
  return {code, "install pack " + record.digest.ToHex() + ": " + error.message()};
}

// The objects stay in memory until enough have gathered for a pack.
Status AddRecent(StoreContext& context, Lsn lsn, const PackRecord& record,
                 const std::shared_ptr<const std::vector<git::UnpackedObject>>& objects) {
  if (objects->empty()) {
    return Ok();
  }
  if (context.recent.IsFull()) {
    QUORATE_TRY(context.flush.Run());
  }
  for (const git::UnpackedObject& object : *objects) {
    context.dropped.Return(object.id);
  }
  context.recent.Add(std::make_shared<const RecentObjects::Pack>(
      RecentObjects::Pack{.lsn = lsn, .bytes = record.inline_bytes, .objects = objects}));
  // After the above: a watch that begins in between finds them there.
  context.drop_watch.OnObjects(context.format, *objects);
  return Ok();
}

// A pack has its place. It may have brought dropped objects again.
Status NotePack(StoreContext& context, Lsn lsn, const PackRecord& record) {
  context.packed.OnChanged(InstalledName(record.digest));
  context.drop_watch.OnPack(InstalledName(record.digest));
  QUORATE_TRY(context.inventory.AddPack(InstalledName(record.digest), lsn));
  if (!context.dropped.any()) {
    return Ok();
  }
  const std::string names = QUORATE_TRY(
      ObjectNames(context.files, context.format, {context.InstalledPath(record.digest, ".idx")})
          .ReadAll());
  const NameSet brought(context.format, names);
  for (std::size_t i = 0; i < brought.count(); ++i) {
    context.dropped.Return(*git::ObjectId::FromRaw(context.format, brought.At(i)));
  }
  return Ok();
}

// Git finds a pack by its index, so the pack must be there first.
Status MoveIntoPlace(StoreContext& context, Lsn lsn, const PackRecord& record,
                     const std::string& pack, const std::string& index) {
  const std::string installed_index = context.InstalledPath(record.digest, ".idx");
  const bool replaces = context.files.Exists(installed_index);
  context.pack_table.NoteInstalled(InstalledName(record.digest), lsn);
  if (replaces) {
    // Those that are there may be durable, and an earlier entry may need their objects as delta
    // bases at the next start. So what replaces them must be durable first.
    QUORATE_TRY(context.files.Sync(pack));
    QUORATE_TRY(context.files.Sync(index));
  }
  QUORATE_TRY(context.files.Rename(pack, context.InstalledPath(record.digest, ".pack")));
  QUORATE_FAULT("git.install_between_files");
  QUORATE_TRY(context.files.Rename(index, installed_index));

  return NotePack(context, lsn, record);
}

// The pack stays a pack. kInvalidArgument: it is thin.
Status InstallAsPack(StoreContext& context, Lsn lsn, const PackRecord& record,
                     const QuarantinedPack* local) {
  QUORATE_TRY(context.Prepare());
  if (const auto* indexed = dynamic_cast<const IndexedPack*>(local)) {
    return MoveIntoPlace(context, lsn, record, indexed->quarantine().pack_path(),
                         indexed->quarantine().index_path());
  }
  const std::unique_ptr<Quarantine> indexed = QUORATE_TRY(
      IndexPack::Run(context, {.checks = IndexPack::Checks::kNone, .objects = record.objects},
                     record.inline_bytes));
  return MoveIntoPlace(context, lsn, record, indexed->pack_path(), indexed->index_path());
}

// kInvalidArgument: the pack does not unpack in memory.
Status InstallInMemory(StoreContext& context, Lsn lsn, const PackRecord& record) {
  // Not the limits of this node's options: the node that received the pack may have had others.
  const git::PackReadLimits limits{.objects_max = record.objects};
  Result<std::vector<git::UnpackedObject>> objects =
      git::ReadPack(context.format, record.inline_bytes, limits, BasesForRedo(context.reader));
  if (!objects && objects.error().code() == Code::kResourceExhausted) {
    return Error(Code::kInvalidArgument, objects.error().message());
  }
  QUORATE_TRY(objects);
  return AddRecent(context, lsn, record,
                   std::make_shared<const std::vector<git::UnpackedObject>>(*std::move(objects)));
}

// A flush merges a small pack with others, and a larger one stays as it is. What this node calls small may
// have been changed since the pack was received, so each way falls back to the other: only the
// first can install a thin pack, and only the second one that is large when unpacked.
Status InstallFromBytes(StoreContext& context, Lsn lsn, const PackRecord& record,
                        const QuarantinedPack* local) {
  const bool small = record.objects <= context.options.unpack_objects_max;
  const auto install = [&](bool in_memory) {
    return in_memory ? InstallInMemory(context, lsn, record)
                     : InstallAsPack(context, lsn, record, local);
  };
  Status first = install(small);
  if (first || first.error().code() != Code::kInvalidArgument) {
    return first;
  }
  Status second = install(!small);
  return second || second.error().code() != Code::kInvalidArgument ? second : first;
}

Status InstallInline(StoreContext& context, Lsn lsn, const PackRecord& record,
                     const QuarantinedPack* local) {
  if (const auto* small = dynamic_cast<const SmallPack*>(local)) {
    return AddRecent(context, lsn, record, small->objects());
  }
  if (Sha256(record.inline_bytes) != record.digest) {
    return Error(Code::kCorruption, "its bytes do not match its digest");
  }
  return InstallFromBytes(context, lsn, record, local);
}

// Each of the two files is in staged/, or was moved by an earlier attempt.
Status InstallStaged(StoreContext& context, Lsn lsn, const PackRecord& record,
                     const QuarantinedPack* local) {
  const auto* indexed = dynamic_cast<const IndexedPack*>(local);
  QUORATE_CHECK(indexed == nullptr || indexed->persisted());
  QUORATE_TRY(context.Prepare());  // A power cut may have taken the directory.
  context.pack_table.NoteInstalled(InstalledName(record.digest), lsn);
  for (const std::string_view suffix : {".pack", ".idx"}) {
    const std::string staged = context.StagedPath(record.digest, suffix);
    const std::string installed = context.InstalledPath(record.digest, suffix);
    if (context.files.Exists(staged)) {
      QUORATE_TRY(context.files.Rename(staged, installed));
    } else if (!context.files.Exists(installed)) {
      return Error(Code::kCorruption, staged + " is missing");
    }
    QUORATE_FAULT("git.install_between_files");
  }
  const std::uint64_t size =
      QUORATE_TRY(context.files.FileSize(context.InstalledPath(record.digest, ".pack")));
  if (size != record.size) {
    return Error(Code::kCorruption, "it has " + std::to_string(size) + " bytes instead of " +
                                        std::to_string(record.size));
  }
  return NotePack(context, lsn, record);
}

}  // namespace

Status InstallPack(StoreContext& context, Lsn lsn, const PackRecord& record,
                   const QuarantinedPack* local) {
  QUORATE_CHECK(local == nullptr || local->record().digest == record.digest);
  QUORATE_FAULT("git.before_install");
  QUORATE_TRY(QUORATE_FAULT_STATUS("git.install"));
  const Status installed = record.inline_bytes.empty() ? InstallStaged(context, lsn, record, local)
                                                       : InstallInline(context, lsn, record, local);
  if (!installed) {
    return Wrapped(installed.error(), record);
  }
  QUORATE_FAULT("git.after_install");
  return Ok();
}

}  // namespace quorate::objects::internal
