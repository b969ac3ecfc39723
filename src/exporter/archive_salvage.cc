#include "exporter/archive_salvage.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/contents/timelines.h"
#include "archive/format/lfs_copies.h"
#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"
#include "archive/restore/lfs_restore.h"
#include "base/digest.h"
#include "env/posix/mapped_file.h"
#include "git/rules/held_refs.h"
#include "objects/lfs_store.h"
#include "objects/shadow_store.h"
#include "txn/changes.h"
#include "txn/lfs_records.h"

namespace quorate::exporter {
namespace {

using archive::Segment;
using archive::SegmentName;

class ArchiveSalvager {
 public:
  ArchiveSalvager(const ArchiveSalvage& from, Image& image, const ExportEnv& env, Report& report)
      : from_(from), image_(image), env_(env), report_(report), at_(from.restored) {}

  Status Run() {
    const auto chosen = archive::ChooseTimeline(from_.files, from_.archived, from_.until);
    if (!chosen) {
      NoteDamage(chosen.error().message());
      return Ok();
    }
    names_ = chosen->segments;
    const archive::Routes routes(names_);
    while (!has_ended_ && at_ < routes.last()) {
      const Lsn before = at_;
      QUORATE_TRY(TakeNext(routes.From(at_)));
      if (!has_ended_ && at_ == before) {
        SkipGap();
      }
    }
    // Only the manifest knows of a last segment that is lost.
    if (const auto& position = from_.archived.position;
        position && !has_ended_ && position->lsn() > at_ &&
        (names_.empty() || names_.front().timeline == position->segment.timeline)) {
      FindUnlistedPacks(position->segment.timeline, position->lsn());
    }
    // A pack has no time of its own.
    QUORATE_TRY(from_.until.unix_micros == archive::kLatest ? AddUnlistedPacks() : Ok());
    for (const Sha256Digest& id : new_lfs_files_) {
      QUORATE_TRY(image_.lfs_files.contains(id) ? FetchLfsFile(id) : Ok());
    }
    return Ok();
  }

 private:
  std::string folder() const { return archive::FolderOf(from_.archived.partition); }

  void NoteDamage(const std::string& text) {
    if (std::ranges::none_of(report_.errors,
                             [&text](const std::string& known) { return known.ends_with(text); })) {
      report_.errors.push_back(text);
    }
  }

  bool IsWithin(const Segment& segment, std::size_t index) const {
    return archive::FindSideOf(from_.archived, from_.until, segment, index) ==
           archive::Side::kWithin;
  }

  // Without the changes that the image has. Nothing: it cannot be used.
  std::optional<Segment> ReadNew(const SegmentName& name) {
    Result<archive::StoredSegment> read =
        archive::ReadSegment(from_.files, from_.archived.partition, name);
    if (!read) {
      NoteDamage(read.error().message());
      return std::nullopt;
    }
    Segment& segment = read->segment;
    std::erase_if(segment.changes, [this](const auto& change) { return change.lsn <= at_; });
    const bool is_own = segment.IsOf(from_.archived.name, from_.archived.identity) &&
                        segment.format == image_.format;
    if (is_own && IsWithin(segment, 0)) {
      return std::move(segment);
    }
    has_ended_ = has_ended_ || !is_own || !name.is_base();
    return std::nullopt;
  }

  // Applies the best segment that continues from here. The pack of another one may make up for a damaged pack.
  Status TakeNext(const std::vector<SegmentName>& next) {
    std::optional<Segment> best;
    bool is_base = false;
    for (const SegmentName& name : next) {
      std::optional<Segment> segment = ReadNew(name);
      if (!segment) {
        continue;
      }
      QUORATE_TRY(AddUnlistedPacks());
      const bool is_intact = QUORATE_TRY(AddPacksOf(*segment));
      if (!best) {
        best = std::move(segment);
        is_base = name.is_base();
      }
      if (is_intact) {
        break;
      }
    }
    if (best) {
      Apply(*best, is_base);
    }
    return Ok();
  }

  // No readable segment continues from here.
  void SkipGap() {
    Lsn end = at_;
    for (const SegmentName& name : names_) {
      end = std::max(end, name.range.last);
    }
    for (const SegmentName& name : names_) {
      end = name.range.after > at_ ? std::min(end, name.range.after) : end;
    }
    FindUnlistedPacks(names_.front().timeline, end);
    image_.has_lost_moves = true;
    at_ = end;
  }

  // The packs of the lost segments up to `end` still have their objects.
  void FindUnlistedPacks(std::uint32_t timeline, Lsn end) {
    const Result<std::vector<archive::ListedFile>> listed = from_.files.List(folder());
    if (!listed) {
      NoteDamage(listed.error().message());
      return;
    }
    std::multimap<Lsn, std::string> found;  // A pack builds on those that end earlier.
    for (const archive::ListedFile& file : *listed) {
      const std::optional<SegmentName> name = SegmentName::Parse(file.name);
      if (name && name->kind == SegmentName::Kind::kPack && name->timeline == timeline &&
          name->range.last > at_ && name->range.last <= std::min(end, from_.until.lsn)) {
        found.emplace(name->range.last, folder() + file.name);
      }
    }
    for (auto& [last, path] : found) {
      unlisted_.push_back(std::move(path));
    }
  }

  // REQUIRES: they are known to precede the moment.
  Status AddUnlistedPacks() {
    for (const std::string& path : std::exchange(unlisted_, {})) {
      image_.has_lost_refs = true;
      QUORATE_TRY(AddPack({.path = path, .digest = ""}, /*is_own=*/true));
    }
    return Ok();
  }

  // Returns whether its own pack is intact. Segment::shared does not show what a fork owns: it has hidden tips of the origin.
  Result<bool> AddPacksOf(const Segment& segment) {
    for (const archive::SharedPack& needed : segment.needs) {
      image_.may_have_foreign_objects = true;
      QUORATE_TRY(AddPack(needed, /*is_own=*/false));
    }
    if (segment.pack_file.empty()) {
      return true;
    }
    return AddPack(archive::PackOf(from_.archived.partition, segment), /*is_own=*/true);
  }

  // Returns whether it is intact. The packs of an origin also have objects that its fork must not expose.
  Result<bool> AddPack(const archive::SharedPack& pack, bool is_own) {
    if (const auto known = is_intact_.find(pack.path); known != is_intact_.end()) {
      return known->second;
    }
    env_.reporter.OnStep(fmt::format("{}: reading {}", from_.archived.name, pack.path));
    const std::string copy = from_.shadow + "/archived.pack";
    const Status read = QUORATE_TRY(Download(copy, [&](const archive::ArchiveFiles::Append& sink) {
                          return pack.digest.empty() ? from_.files.Read(pack.path, sink)
                                                     : archive::ReadPack(from_.files, pack, sink);
                        })).end;
    if (!read) {
      NoteDamage(read.error().message());
    }
    // One wrong byte would cost its piece of 64 KiB and all later ones. Each object has its own checksum and name.
    if (!read && read.error().code() == Code::kCorruption && from_.files.is_encrypted()) {
      QUORATE_TRY(Download(copy, [&](const auto& sink) {
        return from_.files.ReadUnauthenticated(pack.path, sink);
      }));
    }
    const auto file = QUORATE_TRY(env::MappedFile::Open(copy));
    const objects::SalvagedPack salvaged = QUORATE_TRY(objects::SalvageIntoShadow(
        from_.shadow, image_.format, file->bytes(), env_.scratch_files, env_.children));
    if (!salvaged.loss.empty() && !file->bytes().empty()) {
      NoteDamage(pack.path + ": " + salvaged.loss);
    }
    if (is_own) {
      image_.own.insert(image_.own.end(), salvaged.objects.begin(), salvaged.objects.end());
    }
    is_intact_[pack.path] = read.has_value();
    return read.has_value();
  }

  struct Downloaded {
    Status end;  // Of the reading.
  };
  // The file gets all that `read` delivers. Fails if it cannot be written.
  using Read = std::function<Status(const archive::ArchiveFiles::Append& sink)>;
  Result<Downloaded> Download(const std::string& to, const Read& read) const {
    QUORATE_TRY(env_.scratch_files.RemoveAll(to));
    const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(env_.scratch_files.NewFile(to));
    Status written;
    Status end = read([&](std::string_view piece) { return written = file->Append(piece); });
    QUORATE_TRY(written);
    QUORATE_TRY(file->Close());
    return Downloaded{.end = std::move(end)};
  }

  void Apply(const Segment& segment, bool is_base) {
    for (std::size_t i = 0; i < segment.changes.size(); ++i) {
      has_ended_ = !IsWithin(segment, i);
      if (has_ended_) {
        return;
      }
      const txn::CommittedChange& change = segment.changes[i];
      if (is_base) {
        ClearAllBut(change);
      }
      for (const txn::CommittedChange::Move& move : change.moves) {
        if (segment.Has(move.after) && !git::IsHeldRef(move.name)) {
          Move(change, move.name, move.after);
        }
      }
      for (const txn::CommittedChange::ConfigMove& move : change.configs) {
        image_.config[move.name] = move.after;
      }
      std::ranges::for_each(change.lfs, std::bind_front(&ArchiveSalvager::MoveLfsFile, this));
      at_ = change.lsn;
    }
  }

  // A base replaces the whole state.
  void ClearAllBut(const txn::CommittedChange& base) {
    std::map<std::string, txn::RefValue> gone = image_.refs;
    gone.erase(kHeadName);
    for (const txn::CommittedChange::Move& move : base.moves) {
      gone.erase(move.name);
    }
    for (const auto& [name, value] : gone) {
      Move(base, name, std::nullopt);
    }
    image_.config.clear();
    image_.lfs_files.clear();
  }

  void Move(const txn::CommittedChange& change, const std::string& name,
            const std::optional<txn::RefValue>& value) {
    const auto former = image_.refs.extract(name);
    image_.salvaged.push_back({.lsn = change.lsn,
                               .transaction_id = change.transaction_id,
                               .actor = change.actor,
                               .time_unix_micros = change.time_unix_micros,
                               .name = name,
                               .before = former ? std::optional(former.mapped()) : std::nullopt,
                               .after = value});
    if (value) {
      image_.refs[name] = *value;
    }
  }

  void MoveLfsFile(const txn::CommittedChange::LfsMove& move) {
    const std::optional<Sha256Digest> id = txn::IdOfLfsFileKey(move.key);
    if (!id) {
      return;
    }
    image_.lfs_files.erase(*id);
    const Result<txn::LfsFile> file = txn::ParseLfsFile(move.key, move.after.value_or(""));
    if (move.after && file && !archive::IsPurgedLfsFile(from_.archived, *file)) {
      image_.lfs_files.insert(*id);
      new_lfs_files_.insert(*id);
    }
  }

  // Takes the first copy whose bytes have the id. WriteBare() reports a file that the shadow lacks.
  Status FetchLfsFile(const Sha256Digest& id) {
    const std::string stem = from_.files.StemOf(id);
    const auto copies = archive::ListLfsCopies(from_.files, archive::LfsFolderOf(stem));
    if (!copies) {
      NoteDamage(copies.error().message());
      return Ok();
    }
    const std::string to = from_.shadow + "/" + objects::NameOfLfsFile(id);
    QUORATE_TRY(env_.scratch_files.CreateDirectories(std::filesystem::path(to).parent_path()));
    for (const archive::LfsCopy& copy : *copies) {
      if (copy.stem != stem) {
        continue;
      }
      Sha256Hasher hasher;
      const Downloaded got = QUORATE_TRY(Download(to, [&](const auto& sink) {
        return from_.files.Read(copy.path(), [&](std::string_view piece) {
          hasher.Update(piece);
          return sink(piece);
        });
      }));
      if (got.end && hasher.Finish() == id) {
        return Ok();
      }
      NoteDamage(got.end ? copy.path() + ": its bytes have changed" : got.end.error().message());
    }
    return env_.scratch_files.RemoveAll(to);
  }

  const ArchiveSalvage& from_;
  Image& image_;
  const ExportEnv& env_;
  Report& report_;
  std::vector<SegmentName> names_;
  Lsn at_;
  bool has_ended_ = false;  // The next change is later than the moment, or of another repository.
  std::vector<std::string> unlisted_;      // FindUnlistedPacks()
  std::map<std::string, bool> is_intact_;  // The packs that were read.
  std::set<Sha256Digest> new_lfs_files_;
};

}  // namespace

Status SalvageArchive(const ArchiveSalvage& from, Image& image, const ExportEnv& env,
                      Report& report) {
  return ArchiveSalvager(from, image, env, report).Run();
}

}  // namespace quorate::exporter
