#include "objects/internal/repack/graph_writer.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "git/history/history_walk.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

// The history of a path compares the trees of each commit outside the graph.
constexpr std::uint64_t kCommitsOutsideGraphMax = 256;
constexpr std::uint64_t kBytesOutsideGraphMax = 16 << 20;
// A few trees can stand for billions of empty folders, and Git would compare them all.
constexpr std::uint64_t kFilterSliceSecondsMax = 300;
constexpr std::uint32_t kSmallFilterSlice = 1000;  // After a larger one has failed.

// Commits that only annotated tags reach do not count.
Result<bool> IsGraphFarBehind(StoreContext& context, const std::vector<git::ObjectId>& tips) {
  const std::shared_ptr<const git::CommitGraph> graph = context.graphs.Current();
  git::BoundedCommits outside(
      [&context](const git::ObjectId& id) {
        return context.reader.Find(id, kBytesOutsideGraphMax);
      },
      kCommitsOutsideGraphMax, kBytesOutsideGraphMax);
  git::CommitTable table([&](const git::ObjectId& id) -> Result<git::CommitLinks> {
    return graph->Find(id) ? git::CommitLinks{} : outside(id);
  });
  git::HistoryWalk walk(table, {});
  for (const git::ObjectId& tip : tips) {
    if (graph->Find(tip)) {
      continue;
    }
    const std::optional<ObjectHead> head = QUORATE_TRY(context.reader.FindHead(tip));
    if (head && head->type == git::ObjectType::kCommit) {
      const Result<git::CommitNode*> node = table.Get(tip);
      if (!node) {
        return true;
      }
      walk.AddTip(**node, /*excluded=*/false);
    }
  }
  // The walk fails at its bound. If it fails for damage, Git reports that.
  return !walk.Run([](const git::CommitNode&) { return Ok(); });
}

}  // namespace

bool GraphWriter::IsIncomplete() {
  return !is_stuck_ && (LacksGraph() || CountMissingFilters() > 0);
}

// A store that is too small for a multi-pack index needs none.
bool GraphWriter::LacksGraph() {
  return context_.graphs.Current()->commits() == 0 &&
         context_.files.Exists(context_.packs() + "/multi-pack-index");
}

std::uint64_t GraphWriter::CountMissingFilters() {
  const std::shared_ptr<const git::CommitGraph> graph = context_.graphs.Current();
  return graph->commits() - graph->filters();
}

Status GraphWriter::Update(const RepackRequest& request, bool without_dropped) {
  const bool exists = context_.graphs.Current()->commits() > 0;
  if (request.tips.empty()) {
    return exists && without_dropped
               ? context_.indexes.Renew([this] { return context_.graphs.Remove(); })
               : Ok();
  }
  if (is_due_ || LacksGraph() ||
      (exists && (without_dropped || QUORATE_TRY(IsGraphFarBehind(context_, request.tips))))) {
    QUORATE_TRY(WriteSlice(request, /*replaces=*/without_dropped));
  }
  return Ok();
}

Status GraphWriter::CompleteFilters(const RepackRequest& request) {
  std::uint64_t missing = CountMissingFilters();
  // Git computes filters only for the file that it writes, so each slice replaces the whole chain.
  for (bool advances = !request.tips.empty(); advances && missing > 0 && computes_filters_;) {
    request.on_step("finding the changed paths of " + std::to_string(missing) + " commits");
    const auto before = std::pair(missing, filters_per_slice_);
    QUORATE_TRY(WriteSlice(request, /*replaces=*/true));
    missing = CountMissingFilters();
    advances = std::pair(missing, filters_per_slice_) != before;
  }
  is_stuck_ = missing > 0 || LacksGraph();
  if (const std::optional<Error> why = std::exchange(unreported_, std::nullopt)) {
    return Error(why->code(),
                 "the repack is done, except for changed-path filters: " + why->message());
  }
  return Ok();
}

Status GraphWriter::WriteSlice(const RepackRequest& request, bool replaces) {
  if (request.cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the repack was cancelled");
  }
  return context_.indexes.Renew([&]() -> Status {
    QUORATE_TRY(context_.graphs.RecordCharType());
    Status written = RunGit(request, replaces, computes_filters_ ? filters_per_slice_ : 0);
    if (written || !computes_filters_ || written.error().code() != Code::kInternal) {
      return written;
    }
    // Filters only save time, so they must not hold up the graph or the removal of dropped objects.
    QUORATE_TRY(RunGit(request, replaces, 0));
    if (std::exchange(filters_per_slice_, kSmallFilterSlice) <= kSmallFilterSlice) {
      computes_filters_ = false;
      unreported_ = written.error();
    }
    return Ok();
  });
}

// Git copies the filters that exist. The files are not in the log, so it syncs them before they take their names.
Status GraphWriter::RunGit(const RepackRequest& request, bool replaces, std::uint32_t filters_max) {
  std::string tips;
  for (const git::ObjectId& tip : request.tips) {
    tips += tip.ToHex() + "\n";
  }
  const GitPlace place{.git_dir = context_.git_dir(),
                       .objects = context_.objects(),
                       .hold = context_.git_readers.Enter(),
                       .processor_seconds_max = filters_max > 0 ? kFilterSliceSecondsMax : 0};
  Result<std::string> written =
      GitStep::Run(context_.children, place, request.cancelled,
                   {"-c", "core.fsync=all", "commit-graph", "write", "--stdin-commits",
                    replaces ? "--split=replace" : "--split", "--changed-paths",
                    "--max-new-filters=" + std::to_string(filters_max)},
                   tips, /*background=*/true);
  context_.graphs.OnChanged();  // A process that was killed may have replaced the chain, too.
  QUORATE_TRY(std::move(written));
  is_due_ = false;
  return Ok();
}

}  // namespace quorate::objects::internal
