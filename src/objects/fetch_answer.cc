#include "objects/fetch_answer.h"

#include <utility>

#include "git/protocol/pkt_line.h"
#include "objects/internal/fetch/fetch_planner.h"
#include "objects/internal/fetch/pack_plan.h"
#include "objects/internal/fetch/pack_stream.h"

namespace quorate::objects {

FetchAnswer::FetchAnswer(std::unique_ptr<FetchSource> source, std::size_t band_bytes)
    : source_(std::move(source)), band_bytes_(band_bytes) {
}

FetchAnswer::~FetchAnswer() = default;

Result<std::unique_ptr<FetchAnswer>> FetchAnswer::Plan(git::ObjectFormat format,
                                                       const git::FetchArguments& arguments,
                                                       std::unique_ptr<FetchSource> source,
                                                       const ForEachTag& for_each_tag,
                                                       const FetchLimits& limits) {
  std::unique_ptr<FetchAnswer> answer(new FetchAnswer(std::move(source), arguments.band_bytes));
  internal::BoundedObjects objects(*answer->source_, limits);
  internal::FetchPlanner planner(format, arguments, objects, limits);
  if (!QUORATE_TRY(planner.Negotiate(answer->head_))) {
    return answer;
  }
  internal::FetchItems items = QUORATE_TRY(planner.Collect(for_each_tag));
  internal::PackPlan plan = QUORATE_TRY(internal::PlanPack(items, arguments, objects));
  answer->memory_bytes_ = objects.memory_bytes();
  answer->is_clone_ = planner.is_clone();
  if (!arguments.no_progress && arguments.band_bytes > 0) {
    git::AppendSideband(answer->head_, git::Band::kProgress,
                        "Enumerating objects: " + std::to_string(items.sent.Count()) + ", done.\n");
  }
  answer->pack_ = std::make_unique<internal::PackStream>(format, *answer->source_, std::move(items),
                                                         std::move(plan), arguments.offset_deltas);
  return answer;
}

Result<std::string> FetchAnswer::Next(std::size_t bytes) {
  std::string piece = std::exchange(head_, {});
  if (pack_ == nullptr) {
    return piece;
  }
  const std::string_view data = QUORATE_TRY(pack_->Next(bytes));
  if (band_bytes_ == 0) {
    piece += data;
  } else {
    piece.reserve(piece.size() + data.size() + 8 * (data.size() / band_bytes_ + 2));
    git::AppendSideband(piece, git::Band::kData, data, band_bytes_);
  }
  if (pack_->done()) {
    pack_ = nullptr;
    if (band_bytes_ > 0) {
      git::AppendFlush(piece);
    }
  }
  return piece;
}

std::string FetchAnswer::Abort(std::string_view message) const {
  std::string packet;
  if (band_bytes_ > 0) {
    git::AppendSideband(packet, git::Band::kError, message, band_bytes_);
  }
  return packet;
}

}  // namespace quorate::objects
