// How a repack writes one pack in place of several: by copying their entries, or with Git.
#include <algorithm>
#include <utility>

#include "base/fault_point.h"
#include "env/posix/hard_link.h"
#include "git/memory_settings.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/repack/copying_repack.h"
#include "objects/internal/repack/pack_layout.h"
#include "objects/internal/repack/repacker.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

constexpr const char* kListsPacks = "--stdin-packs";
// Of a list of names Git does not know the paths, so it would search long for new deltas, and find few. It keeps
// those that there are.
constexpr const char* kListsObjects = "--window=0";

// Git tries no delta between whole objects of one pack, and a flush has tried none either. A new
// search covers all the packs, so it is made only if the others at most double the bytes.
bool AreMostlyFlushed(const std::vector<PackFile>& packs) {
  std::uint64_t flushed = 0;
  for (const PackFile& pack : packs) {
    flushed += NewestEntryOf(pack.name) ? pack.bytes : 0;
  }
  return flushed >= CountBytes(packs) / 2;
}

// Git would need several times the size of a big file to unpack such a delta, and would make no new one.
bool HaveDeltasOfBigFiles(const StoreContext& context, const std::vector<PackFile>& packs) {
  return std::ranges::any_of(packs, [&context](const PackFile& pack) {
    const Result<bool> has =
        HasDeltaOfLargeFile(context.format, context.packs() + "/" + pack.name, git::BigFileBytes());
    return has && *has;  // The repack reports a pack that cannot be read.
  });
}

// Makes an object directory with second names for `packs`. Fails where the file system has no hard links.
Status LinkPacks(StoreContext& context, const std::vector<PackFile>& packs,
                 const std::string& objects) {
  QUORATE_TRY(context.files.CreateDirectories(objects + "/pack"));
  for (const PackFile& pack : packs) {
    for (const char* suffix : {".pack", ".idx"}) {
      const std::string file = "/pack/" + pack.name + suffix;
      QUORATE_TRY(env::MakeHardLink(context.objects() + file, objects + file));
    }
  }
  return Ok();
}

}  // namespace

// Searches the pack for deltas again if it seems to lack them. Replaces it if that pays.
Status Repacker::RenewDeltas(const std::string& name, const RepackRequest& request) {
  std::vector<PackFile> packs = QUORATE_TRY(List());
  context_.pack_table.EraseNamedByLog(packs, request.durable);
  const auto pack = std::ranges::find(packs, name, &PackFile::name);
  // This run may have written the pack, and writes it up to twice more.
  if (pack == packs.end() || pack->bytes > request.bytes_max / 3) {
    return Ok();
  }
  PackLayout layout(context_.format);
  QUORATE_TRY(layout.AddPack(context_.packs() + "/" + name, NameSet(context_.format)));
  if (!layout.MayLackDeltas() || HaveDeltasOfBigFiles(context_, {*pack})) {
    return Ok();
  }
  request.on_step("searching " + std::to_string(pack->objects) + " objects for deltas");
  const std::string kept = QUORATE_TRY(RepackPacks({*pack}, request, RepackFor::kNewDeltas));
  if (kept == name) {
    return Ok();
  }
  QUORATE_TRY(WriteIndexes({*pack}, request));
  QUORATE_TRY(context_.pack_table.Retire({*pack}));
  return context_.pack_table.RemoveRetired();
}

// Returns the name of the new pack, which is durable. kNewDeltas takes one pack, and returns that
// unless the new one is a tenth smaller.
Result<std::string> Repacker::RepackPacks(const std::vector<PackFile>& packs,
                                          const RepackRequest& request, RepackFor purpose) {
  std::vector<std::string> old;
  old.reserve(packs.size());
  for (const PackFile& pack : packs) {
    old.push_back(QUORATE_TRY(VerifyIndexOf(pack)));
  }
  std::string omitted;
  std::optional<std::string> written;
  if (purpose == RepackFor::kDropping) {
    omitted = NamesOfDroppedAnd(request.omits_shared ? QUORATE_TRY(FindAlsoShared(packs))
                                                     : std::vector<git::ObjectId>());
    written = QUORATE_TRY(RepackWithout(packs, omitted, request));
  } else if (!request.everything || HaveDeltasOfBigFiles(context_, packs)) {
    // Of two copies of an object, Git may take the whole one and drop the delta.
    written = QUORATE_TRY(RepackByCopying(context_, packs, request, ScratchPath("")));
  }
  if (!written) {
    written = QUORATE_TRY(RepackWithSearch(packs, request, purpose));
  }
  if (!written) {
    return packs.front().name;
  }
  return PublishRepacked(*written, old, omitted);
}

// The names of the objects come from the index, and their bytes are verified by it. Returns its path.
Result<std::string> Repacker::VerifyIndexOf(const PackFile& pack) {
  std::string path = context_.packs() + "/" + pack.name + ".idx";
  QUORATE_TRY(context_.damage.Reported(VerifyChecksum(context_.files, context_.format, path)));
  return path;
}

// Publishes a scratch pack if it has all objects of the `old` indexes but `omitted`. Returns its name.
Result<std::string> Repacker::PublishRepacked(const std::string& checksum,
                                              const std::vector<std::string>& old,
                                              const std::string& omitted) {
  const std::string scratch = ScratchPath("-" + checksum);
  QUORATE_TRY(CheckKeepsAll(context_.files, context_.format, scratch + ".idx", old, omitted));
  const std::string name = "pack-" + checksum;
  QUORATE_FAULT("git.upkeep_joined");
  QUORATE_TRY(Publish(scratch, name));
  return name;
}

// Like the next function, it returns the checksum of a scratch pack that Git has written.
Result<std::string> Repacker::RepackWithout(const std::vector<PackFile>& packs,
                                            const std::string& omitted,
                                            const RepackRequest& request) {
  const std::string input = QUORATE_TRY(NamesWithout(packs, omitted));
  if (!IsDropDurable(request)) {
    // The list may lack objects that a start needs for its redo.
    return Error(Code::kUnavailable, "more objects were removed during the repack; try again");
  }
  return WritePack(context_.objects(), {kListsObjects}, input, request);
}

// Returns nullopt if new deltas save too little.
Result<std::optional<std::string>> Repacker::RepackWithSearch(const std::vector<PackFile>& packs,
                                                              const RepackRequest& request,
                                                              RepackFor purpose) {
  std::vector<std::string> names;
  names.reserve(packs.size());
  for (const PackFile& pack : packs) {
    names.push_back(pack.name + ".pack");
  }
  // To learn the paths of objects, Git walks from their commits as far as it can. So it sees only these packs.
  const std::string alone = ScratchPath("-alone");
  const bool is_alone = LinkPacks(context_, packs, alone).has_value();
  std::vector<std::string> options = {kListsPacks};
  if (purpose == RepackFor::kNewDeltas ||
      (AreMostlyFlushed(packs) && !HaveDeltasOfBigFiles(context_, packs))) {
    options.emplace_back("--no-reuse-delta");
  }
  const std::string written = QUORATE_TRY(
      WritePack(is_alone ? alone : context_.objects(), options, JoinLines(names), request));
  QUORATE_TRY(context_.files.RemoveAll(alone));
  if (const std::string path = ScratchPath("-" + written);
      purpose == RepackFor::kNewDeltas &&
      QUORATE_TRY(context_.files.FileSize(path + ".pack")) > CountBytes(packs) / 10 * 9) {
    QUORATE_TRY(context_.files.RemoveAll(path + ".pack"));
    QUORATE_TRY(context_.files.RemoveAll(path + ".idx"));
    return std::optional<std::string>();
  }
  return std::optional(
      CountBytes(packs) <= request.bytes_max / 2 ? QUORATE_TRY(LayOut(written, request)) : written);
}

// Writes a scratch pack from the object directory `objects`, and returns its checksum.
Result<std::string> Repacker::WritePack(const std::string& objects,
                                        const std::vector<std::string>& options,
                                        const std::string& input, const RepackRequest& request) {
  // An object whose delta base is dropped may become far larger than it was.
  const GitPlace place{.git_dir = context_.git_dir(),
                       .objects = objects,
                       .hold = context_.git_readers.Enter(),
                       .file_bytes_max = request.bytes_max_in_need};
  std::vector<std::string> arguments = {"-c", "pack.threads=1", "pack-objects", "-q",
                                        "--delta-base-offset"};
  arguments.insert(arguments.end(), options.begin(), options.end());
  arguments.push_back(ScratchPath(""));
  const std::string written = QUORATE_TRY(GitStep::Run(context_.children, place, request.cancelled,
                                                       WithoutDerivedIndexes(std::move(arguments)),
                                                       input, /*background=*/true));
  return written.substr(0, written.find('\n'));
}

// Git merges packs in their stored order, in which small pushes alternate between the types. Returns
// the checksum of the scratch pack that remains.
Result<std::string> Repacker::LayOut(const std::string& checksum, const RepackRequest& request) {
  const std::string path = ScratchPath("-" + checksum);
  PackLayout layout(context_.format);
  QUORATE_TRY(layout.AddPack(path, NameSet(context_.format)));
  if (!layout.IsScattered()) {
    return checksum;
  }
  const std::string objects = ScratchPath("-scattered");
  QUORATE_TRY(context_.files.CreateDirectories(objects + "/pack"));
  for (const char* suffix : {".pack", ".idx"}) {
    QUORATE_TRY(context_.files.Rename(path + suffix, objects + "/pack/pack-" + checksum + suffix));
  }
  std::string ordered =
      QUORATE_TRY(WritePack(objects, {kListsObjects}, layout.ListNames(), request));
  QUORATE_TRY(context_.files.RemoveAll(objects));
  return ordered;
}

}  // namespace quorate::objects::internal
