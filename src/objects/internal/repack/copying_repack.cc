#include "objects/internal/repack/copying_repack.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "git/pack/pack_indexing.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/fetch/pack_stream.h"
#include "objects/internal/repack/repack_entries.h"
#include "objects/internal/repack/repack_order.h"
#include "objects/internal/repack/repack_versions.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

// Also has the objects that were removed: a repack keeps their bytes, and only an erasure leaves them out.
class AllPacked final : public FetchSource {
 public:
  explicit AllPacked(StoreContext& context) : context_(context) {}

  Result<std::optional<SharedObject>> Find(const git::ObjectId& id,
                                           std::uint64_t size_max) override {
    return context_.packed.Find(id, size_max);
  }
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id) override {
    return context_.packed.FindHead(id);
  }
  Result<std::optional<PackedForm>> FindForm(const git::ObjectId& id) override {
    return context_.packed.FindForm(id);
  }
  std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& /*id*/) override {
    return std::nullopt;
  }
  ObjectCache& cache() override { return *context_.cache; }
  DamageWatch* damage() override { return &context_.damage; }

 private:
  StoreContext& context_;
};

std::vector<RepackNode> NodesOf(const RepackEntries& entries) {
  std::vector<RepackNode> nodes(entries.forms.size());
  for (Item item = 0; item < nodes.size(); ++item) {
    nodes[item] = {.type = entries.items.TypeOf(item),
                   .has_whole = entries.also_whole.contains(item),
                   .bytes = entries.forms[item]->stream.size()};
    if (const std::optional<git::ObjectId>& base = entries.forms[item]->base) {
      nodes[item].base = entries.items.Find(*base).value();
    }
  }
  return nodes;
}

// Returns nullopt if the repack would have to unpack a huge object.
Result<std::optional<PackPlan>> PlanRepack(FetchSource& source, RepackEntries& entries) {
  PackPlan plan;
  plan.steps = OrderRepack(NodesOf(entries));
  plan.stored = std::move(entries.forms);
  for (PackPlan::Step& step : plan.steps) {
    if (step.way == PackPlan::Way::kCopy) {
      continue;
    }
    const auto whole = entries.also_whole.find(step.item);
    if (whole != entries.also_whole.end()) {
      plan.stored[step.item] = whole->second;
    }
    const std::optional<ObjectHead> head =
        QUORATE_TRY(source.FindHead(entries.items.IdOf(step.item)));
    if (!head || std::max(head->size, head->base_size) > kCheckedEntryBytesMax) {
      if (whole == entries.also_whole.end()) {
        return std::optional<PackPlan>();
      }
      step.way = PackPlan::Way::kWhole;
    }
  }
  return std::optional(std::move(plan));
}

// Returns the checksum, raw.
Result<std::string> WriteStream(StoreContext& context, PackStream& stream,
                                const RepackRequest& request, const std::string& path) {
  constexpr std::size_t kPieceBytes = 256 << 10;
  constexpr std::uint64_t kUnsentBytesMax = 32 << 20;  // More would delay the syncs of pushes.
  const auto file = QUORATE_TRY(context.files.NewFile(path));
  std::uint64_t written = 0;
  std::string_view piece;
  while (!stream.done()) {
    if (request.cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the repack was cancelled");
    }
    piece = QUORATE_TRY(stream.Next(kPieceBytes));
    const std::uint64_t before = std::exchange(written, written + piece.size());
    if (written > std::max(request.bytes_max, request.bytes_max_in_need)) {
      return Error(Code::kResourceExhausted,
                   "the new pack needs more space than the disk has to spare");
    }
    QUORATE_TRY(file->Append(piece));
    QUORATE_TRY(before / kUnsentBytesMax == written / kUnsentBytesMax ? Ok() : file->WriteBehind());
  }
  QUORATE_TRY(file->Close());
  return std::string(piece.substr(piece.size() - git::RawSize(context.format)));
}

}  // namespace

Result<std::optional<std::string>> RepackByCopying(StoreContext& context,
                                                   std::vector<PackFile> packs,
                                                   const RepackRequest& request,
                                                   const std::string& scratch) {
  constexpr std::uint64_t kObjectsMax = 150'000;  // Each takes about 400 bytes of memory.
  if (TotalObjects(packs) > kObjectsMax) {
    return std::optional<std::string>();
  }
  // Roughly the order of their age, in which a bitmap has long runs.
  std::ranges::sort(packs, {}, [](const PackFile& pack) {
    return std::pair(NewestEntryOf(pack.name).value_or(Lsn{}), ~pack.objects);
  });
  AllPacked source(context);
  RepackEntries entries =
      QUORATE_TRY(context.damage.Reported(RepackEntries::Read(context, packs, request.cancelled)));
  QUORATE_TRY(AddVersionDeltas(context, source, entries, request.cancelled));
  std::optional<PackPlan> plan = QUORATE_TRY(context.damage.Reported(PlanRepack(source, entries)));
  if (!plan) {
    return std::optional<std::string>();
  }
  git::PackIndexEntries index;
  PackStream stream(context.format, source, std::move(entries.items), *std::move(plan),
                    /*offset_deltas=*/true, &index);
  const std::string checksum =
      QUORATE_TRY(WriteStream(context, stream, request, scratch + "-joint"));
  if (!entries.are_readable()) {
    return context.damage.Reported<std::optional<std::string>>(
        Error(Code::kCorruption, "the disk cannot deliver a pack or its index"));
  }
  const std::string path = scratch + "-" + HexEncode(checksum);
  QUORATE_TRY(context.files.Rename(scratch + "-joint", path + ".pack"));
  QUORATE_TRY(
      context.files.WriteFile(path + ".idx", git::WritePackIndex(context.format, index, checksum)));
  return std::optional(HexEncode(checksum));
}

}  // namespace quorate::objects::internal
