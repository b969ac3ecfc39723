#include "service/fetch/in_process_fetch.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "objects/fetch_answer.h"
#include "objects/object_store.h"
#include "service/admission/admission.h"
#include "service/fetch/ref_answers.h"
#include "service/read_repository.h"
#include "service/repository_settings.h"

namespace quorate::service {
namespace {

constexpr std::size_t kAnswerPieceBytes = 256 << 10;
constexpr std::uint64_t kStreamReadBytesMax = 512 << 20;

class InProcessFetch {
 public:
  InProcessFetch(const Services& services, cluster::Repository& repository,
                 const git::FetchArguments& arguments, Channel& channel)
      : services_(services), repository_(repository), arguments_(arguments), channel_(channel) {}

  Awaitable<std::optional<Status>> Run();

 private:
  // What a try has brought.
  enum class Start : std::uint8_t { kBegun, kTooLarge, kForGit };

  Awaitable<Result<Start>> Try(objects::FetchLimits limits);
  Status Begin(const RepositoryView& view, const objects::FetchLimits& limits);
  Result<bool> IsAllowed(const RepositoryView& view) const;
  Awaitable<Status> Stream();

  const Services& services_;
  cluster::Repository& repository_;
  const git::FetchArguments& arguments_;
  Channel& channel_;
  CallerPool pool_ = services_.admission.Threads(ThreadsFor::kReads, channel_.client());
  std::unique_ptr<objects::FetchAnswer> answer_;
  std::string piece_;  // The next bytes to send.
};

Awaitable<std::optional<Status>> InProcessFetch::Run() {
  constexpr std::uint64_t kBytesPerObject = 300;
  const auto objects_max = static_cast<std::uint32_t>(
      std::min<std::uint64_t>(services_.options.in_process_fetch_objects_max,
                              services_.admission.reserved_bytes() / kBytesPerObject));
  objects::FetchLimits limits;
  limits.objects_max = std::min(limits.objects_max, objects_max);
  Result<Start> start = co_await Try(limits);
  if (start && *start == Start::kBegun && answer_->done()) {
    co_return co_await Stream();
  }
  // Git's answer to a clone is shared by all clients that ask for the same.
  if (!start || *start == Start::kForGit || (*start == Start::kBegun && answer_->is_clone())) {
    co_return start ? std::nullopt : std::optional<Status>(start.error());
  }
  // A request that waits holds no memory.
  answer_ = nullptr;
  piece_ = std::string();
  limits.bytes_max = kStreamReadBytesMax;
  // Each try is charged for its limit. Where memory is short, a try with a low limit is worth its time.
  const bool is_short = objects_max < services_.options.in_process_fetch_objects_max;
  do {
    if (*start == Start::kTooLarge) {
      limits.objects_max =
          is_short && limits.objects_max < objects_max / 8 ? objects_max / 8 : objects_max;
    }
    const Result<Admission::Grant> permit = co_await services_.admission.AdmitFor(
        WorkClass::kFetchStream, channel_, limits.objects_max * kBytesPerObject);
    if (!permit) {
      co_return Status(permit.error());
    }
    start = co_await Try(limits);
    if (start && *start == Start::kBegun) {
      co_return co_await Stream();
    }
  } while (start && *start == Start::kTooLarge && limits.objects_max < objects_max);
  co_return start ? std::nullopt : std::optional<Status>(start.error());
}

// Fails only like ReadRepository(). For any other error Git has a better message, or another copy of the object.
Awaitable<Result<InProcessFetch::Start>> InProcessFetch::Try(objects::FetchLimits limits) {
  return ReadRepository(
      pool_, repository_, [this, limits](const RepositoryView& view) -> Result<Start> {
        const Status begun = Begin(view, limits);
        return begun                                              ? Start::kBegun
               : begun.error().code() == Code::kResourceExhausted ? Start::kTooLarge
                                                                  : Start::kForGit;
      });
}

Status InProcessFetch::Begin(const RepositoryView& view, const objects::FetchLimits& limits) {
  if (!QUORATE_TRY(IsAllowed(view))) {
    return Error(Code::kInvalidArgument, "the configuration restricts this fetch");
  }
  const objects::ForEachTag for_each_tag = [&](const objects::VisitTag& visit) -> Status {
    VisitTags(view.info.format, *QUORATE_TRY(RenderTags(services_, repository_, view)), visit);
    return Ok();
  };
  answer_ = QUORATE_TRY(objects::FetchAnswer::Plan(
      view.info.format, arguments_, repository_.objects().NewFetchSource(), for_each_tag, limits));
  piece_ = QUORATE_TRY(answer_->Next(kAnswerPieceBytes));
  return Ok();
}

// In protocol v2 Git lets a client want any object, whatever the configuration says.
Result<bool> InProcessFetch::IsAllowed(const RepositoryView& view) const {
  if (!arguments_.no_blobs && !arguments_.v0) {
    return true;
  }
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(view));
  return (!arguments_.no_blobs || settings->allow_blobless) &&
         (!arguments_.v0 || !settings->checks_wants);
}

Awaitable<Status> InProcessFetch::Stream() {
  services_.metrics.fetches_by_memory.Add();
  bool is_gone = false;  // Pieces may be empty, so a write would not always show it.
  auto watch = answer_->done() ? nullptr : channel_.WatchGone([&is_gone] { is_gone = true; });
  while (!answer_->done()) {
    if (is_gone) {
      co_return RequestFault(ClientGone());
    }
    if (!piece_.empty()) {
      const Status sent = co_await channel_.Write(piece_);
      if (!sent) {
        co_return RequestFault(sent.error());
      }
    }
    auto render = [this] { return answer_->Next(kAnswerPieceBytes); };
    Result<std::string> next = co_await net::OnPool(pool_, std::move(render));
    if (!next) {
      services_.deps.logger.Warn(
          "fetch failed", {{"repository", repository_.name()}, {"reason", next.error().message()}});
      piece_ = answer_->Abort(
          "upload-pack: an object cannot be read on the server; try again, or run `quorate repo "
          "fsck`\n");
      if (piece_.empty()) {
        co_return std::move(next).error();
      }
      break;
    }
    piece_ = *std::move(next);
  }
  watch.reset();
  answer_ = nullptr;  // A slow client must not delay the removal of files.
  const Status sent = co_await channel_.Finish(piece_);
  static_cast<void>(sent);  // A client that left needs no answer.
  co_return Ok();
}

}  // namespace

Awaitable<std::optional<Status>> AnswerInProcess(const Services& services,
                                                 cluster::Repository& repository,
                                                 const git::FetchArguments& arguments,
                                                 Channel& channel) {
  if (services.options.in_process_fetch_objects_max == 0) {
    co_return std::nullopt;
  }
  InProcessFetch fetch(services, repository, arguments, channel);
  co_return co_await fetch.Run();
}

}  // namespace quorate::service
