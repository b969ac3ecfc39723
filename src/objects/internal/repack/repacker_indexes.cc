// How a repack renews the multi-pack index and its bitmap.
#include <algorithm>
#include <cstdint>
#include <ranges>
#include <set>
#include <utility>

#include "base/injected_bug.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/repack/family_indexes.h"
#include "objects/internal/repack/repack_plan.h"
#include "objects/internal/repack/repacker.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_names.h"

namespace quorate::objects::internal {
namespace {

// Returns whether `packs` have every object of the present multi-pack index.
Result<bool> HaveIndexedObjects(StoreContext& context, const std::vector<PackFile>& packs) {
  const auto path_of = [&context](const std::string& pack) {
    return context.packs() + "/" + pack + ".idx";
  };
  std::vector<std::string> leaving;
  for (const std::string& pack : ReadMultiPackIndex(context.files, context.packs()).packs) {
    if (!std::ranges::contains(packs, pack, &PackFile::name)) {
      leaving.push_back(path_of(pack));
    }
  }
  const ObjectNames former(context.files, context.format, std::move(leaving));
  const ObjectNames next(context.files, context.format,
                         packs | std::views::transform(&PackFile::name) |
                             std::views::transform(path_of) | std::ranges::to<std::vector>());
  for (int range = 0; range < 256; ++range) {
    const auto first = static_cast<std::uint8_t>(range);
    if (const std::string names = QUORATE_TRY(former.Read(first));
        !names.empty() &&
        !NamesNotIn(context.format, names, QUORATE_TRY(next.Read(first))).empty()) {
      return false;
    }
  }
  return true;
}

}  // namespace

// A process that starts from now on must not find a `replaced` pack in an index.
Status Repacker::WriteIndexes(const std::vector<PackFile>& replaced, const RepackRequest& request) {
  std::vector<PackFile> packs = QUORATE_TRY(List());
  std::set<std::string> gone;
  for (const PackFile& pack : replaced) {
    gone.insert(pack.name);
  }
  if (QUORATE_INJECTED(context_.options.testing, index_replaced_packs)) {
    gone.clear();
  }
  std::erase_if(packs, [&gone](const PackFile& pack) {
    // A start may drop packs from small pushes. Those that came since the flush stay outside.
    return gone.contains(pack.name) || NewestEntryOf(pack.name).has_value();
  });
  const bool is_due = RenewsIndex(packs, request.is_thrifty);
  const bool incomplete = !request.tips.empty() && QUORATE_TRY(context_.indexes.AreIncomplete());
  if (packs.empty() || (!is_due && !incomplete)) {
    return Ok();
  }
  request.on_step("indexing " + std::to_string(TotalObjects(packs)) + " objects");
  // The index is durable below, and so are the names of its packs.
  QUORATE_TRY(SyncStoreFolders(context_.files, context_.packs()));
  context_.clones = 0;
  return context_.indexes.Renew([&] { return RenewIndexes(packs, request); });
}

Status Repacker::RenewIndexes(const std::vector<PackFile>& packs, const RepackRequest& request) {
  if (!request.relatives.empty() && !request.tips.empty() &&
      !context_.indexes.distrusts_checksums()) {
    const std::string scratch = ScratchPath("-family");
    QUORATE_TRY(LinkCommitGraph(context_, packs, request, scratch));
    const bool is_linked = QUORATE_TRY(LinkMultiPackIndex(context_, packs, request, scratch));
    QUORATE_TRY(context_.files.RemoveAll(scratch));
    if (is_linked) {
      graph_.MarkDue();
      return Ok();
    }
    // An index of the shared packs alone fits the relatives too, and outlasts the repacks of the other packs.
    const std::vector<PackFile> shared = ChooseSharedToIndex(packs);
    if (!shared.empty() && shared.size() < packs.size() &&
        QUORATE_TRY(WriteMultiPackIndex(shared, request))) {
      return Ok();
    }
  }
  QUORATE_TRY(WriteMultiPackIndex(packs, request));
  return Ok();
}

// Returns whether it has a bitmap.
Result<bool> Repacker::WriteMultiPackIndex(const std::vector<PackFile>& packs,
                                           const RepackRequest& request) {
  const auto largest = std::ranges::max_element(
      packs, [](const PackFile& a, const PackFile& b) { return a.objects < b.objects; });
  std::vector<std::string> names;
  names.reserve(packs.size());
  for (const PackFile& pack : packs) {
    names.push_back(pack.name + ".idx");
  }
  std::vector<std::string> tips;
  tips.reserve(request.tips.size());
  for (const git::ObjectId& tip : request.tips) {
    tips.push_back(tip.ToHex());
  }
  const std::string snapshot = ScratchPath("-tips");
  QUORATE_TRY(context_.files.WriteFile(snapshot, JoinLines(tips)));
  const GitPlace place{context_.git_dir(), context_.objects(), {}, 0, context_.git_readers.Enter()};
  // These files are not in the log: git syncs them before they take their names.
  const std::vector<std::string> arguments = {"-c",
                                              "core.fsync=all",
                                              "-c",
                                              "pack.threads=1",
                                              "multi-pack-index",
                                              "write",
                                              "--stdin-packs",
                                              "--preferred-pack=" + largest->name + ".idx"};
  const auto write = [&](const std::vector<std::string>& options) {
    return GitStep::Run(context_.children, place, request.cancelled, options, JoinLines(names),
                        /*background=*/true);
  };
  std::vector<std::string> with_bitmap = {"-c", kTrustedBitmapSetting};
  // Git must not see a former bitmap that it cannot translate as a whole (see kTrustedBitmapSetting).
  if (const Result<bool> translates = HaveIndexedObjects(context_, packs);
      !translates || !*translates) {
    with_bitmap.insert(with_bitmap.end(), {"-c", "core.multiPackIndex=false"});
  }
  with_bitmap.append_range(arguments);
  with_bitmap.insert(with_bitmap.end(), {"--bitmap", "--refs-snapshot=" + snapshot});
  // Git refuses a bitmap if a commit builds on one from a small push that is not in `packs`. The next run tries again.
  const bool has_bitmap = !tips.empty() && write(with_bitmap);
  if (request.cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the repack was cancelled");
  }
  if (!has_bitmap) {
    QUORATE_TRY(write(arguments));
  }
  graph_.MarkDue();
  QUORATE_TRY(context_.files.RemoveAll(snapshot));
  QUORATE_TRY(context_.files.Sync(context_.packs()));
  return has_bitmap;
}

}  // namespace quorate::objects::internal
