#include "objects/internal/fetch/thin_pack.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "git/memory_settings.h"
#include "git/pack/pack_stream_check.h"
#include "objects/fetch_answer.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/fetch/store_fetch_source.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

using PackSink = std::function<Status(std::string_view)>;

// Null if Git must do it. Git also names the cause if an object is missing or damaged.
std::unique_ptr<FetchAnswer> PlanSmallPack(StoreContext& context,
                                           const std::vector<git::ObjectId>& tips,
                                           const std::vector<git::ObjectId>& known,
                                           const std::stop_token& cancelled) {
  const git::FetchArguments arguments{.wants = tips,
                                      .haves = known,
                                      .done = true,
                                      .no_progress = true,
                                      .thin = true,
                                      .offset_deltas = true,
                                      .band_bytes = 0};
  Result<std::unique_ptr<FetchAnswer>> answer =
      FetchAnswer::Plan(context.format, arguments, NewQuerySource(context),
                        [](const VisitTag& /*visit*/) { return Ok(); }, {.cancelled = cancelled});
  if (!answer) {
    return nullptr;
  }
  (*answer)->OmitNegotiation();
  return *std::move(answer);
}

Status SendAnswer(FetchAnswer& answer, const PackSink& sink, const std::stop_token& cancelled) {
  constexpr std::size_t kPieceBytes = 256 << 10;
  while (!answer.done()) {
    if (cancelled.stop_requested()) {
      return Error(Code::kCancelled, "writing the pack was cancelled");
    }
    QUORATE_TRY(sink(QUORATE_TRY(answer.Next(kPieceBytes))));
  }
  return Ok();
}

Status PackWithGit(StoreContext& context, const std::vector<git::ObjectId>& tips,
                   const std::vector<git::ObjectId>& known, const PackSink& sink,
                   const std::stop_token& cancelled) {
  // Git copies the stored deltas of larger files. A search for new ones costs 0.1 s for each MiB that has none.
  const std::uint64_t searched_bytes_max = std::min<std::uint64_t>(16 << 20, git::BigFileBytes());
  const GitPlace place = QUORATE_TRY(context.ForGit());
  const auto step = QUORATE_TRY(GitStep::Start(
      context.children, place, cancelled,
      WithoutDerivedIndexes({"-c", "pack.threads=1", "-c",
                             "core.bigFileThreshold=" + std::to_string(searched_bytes_max),
                             "pack-objects", "--revs", "--thin", "--stdout",
                             "--no-use-bitmap-index", "--delta-base-offset", "--quiet"}),
      /*background=*/true));
  std::string input;
  for (const git::ObjectId& tip : tips) {
    input += tip.ToHex() + "\n";
  }
  input += "--not\n";
  for (const git::ObjectId& id : known) {
    input += id.ToHex() + "\n";
  }
  Status written = step->Write(input);  // If Git does not read, its end says why.
  QUORATE_TRY(step->Finish(sink));
  return written;
}

}  // namespace

Status WriteThinPack(StoreContext& context, const std::vector<git::ObjectId>& tips,
                     const std::vector<git::ObjectId>& known, const PackSink& sink,
                     const std::stop_token& cancelled) {
  git::PackStreamCheck check(context.format, context.damage.NewIdCheck());
  const Error damaged(
      Code::kCorruption,
      "a stored object is damaged; `quorate repo fsck` repairs it from another node");
  Status passed;
  const PackSink checked = [&](std::string_view bytes) {
    passed = check.Update(bytes) ? sink(bytes) : context.damage.Reported(Status(damaged));
    return passed;
  };
  const std::unique_ptr<FetchAnswer> answer = PlanSmallPack(context, tips, known, cancelled);
  const Status finished = answer != nullptr ? SendAnswer(*answer, checked, cancelled)
                                            : PackWithGit(context, tips, known, checked, cancelled);
  QUORATE_TRY(passed);
  QUORATE_TRY(context.damage.Examined(finished));
  return check.IsComplete() ? Ok() : context.damage.Reported(Status(damaged));
}

}  // namespace quorate::objects::internal
