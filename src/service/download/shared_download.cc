#include "service/download/shared_download.h"

#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string_view>
#include <utility>

#include "net/context_life.h"
#include "service/channel.h"
#include "service/fetch/pack_cache.h"
#include "service/read/repository_reader.h"

namespace quorate::service {
namespace {

class DownloadFiller {
 public:
  DownloadFiller(const DownloadSource& source, DownloadWriter write,
                 std::shared_ptr<PackSpool> spool)
      : services_(source.worker.services()),
        repository_(source.repository),
        snapshot_(source.snapshot),
        write_(std::move(write)),
        spool_(std::move(spool)) {}

  Awaitable<void> Run() {
    spool_->OnAbandoned([this] { abandoned_.request_stop(); });
    CallerPool pool = services_.admission.Threads(ThreadsFor::kReads, spool_->client());
    Status filled;
    std::function<void(net::Fiber&)> work = [&](net::Fiber& fiber) {
      Worker worker(services_, fiber, spool_->client(), abandoned_.get_token());
      worker.BeginDownload();
      filled = worker.RunRestartable([&] { return Fill(worker); }, [this] { return is_empty_; });
    };
    co_await net::RunFiber(pool, std::move(work));
    spool_->OnAbandoned(nullptr);
    spool_->Finish({.refusal = filled ? std::nullopt : std::optional(filled.error())}, reserve_);
    if (!spool_->is_open()) {
      services_.packs.Forget(spool_);
    }
  }

 private:
  Status Fill(Worker& worker) {
    const auto reader = QUORATE_TRY(RepositoryReader::OpenShared(worker, repository_, snapshot_));
    return write_({worker, repository_, snapshot_, reader->repo()},
                  [&](std::string_view bytes) { return Append(worker, bytes); });
  }

  Status Append(Worker& worker, std::string_view bytes) {
    while (!bytes.empty()) {
      if (space_.empty()) {
        space_ = worker.fiber().Await<std::span<char>>([this] { return spool_->FreeBuffer(); });
      }
      if (space_.empty()) {
        return ClientGone();
      }
      const std::size_t size = bytes.copy(space_.data(), space_.size());
      is_empty_ = false;
      spool_->Append(size, reserve_);
      space_ = space_.subspan(size);
      bytes.remove_prefix(size);
    }
    return Ok();
  }

  const Services& services_;
  const RepositoryHandle repository_;
  const txn::Snapshot snapshot_;
  const DownloadWriter write_;
  const std::shared_ptr<PackSpool> spool_;
  const std::function<bool()> reserve_ = std::bind_front(&PackCache::Reserve, &services_.packs);
  std::stop_source abandoned_;
  std::span<char> space_;  // The rest of the buffer from FreeBuffer().
  bool is_empty_ = true;
};

void StartFilling(const DownloadSource& source, const DownloadWriter& write,
                  std::shared_ptr<PackSpool> spool) {
  spool->client().set_origin(source.worker.client().origin());
  auto filler = std::make_shared<DownloadFiller>(source, write, std::move(spool));
  source.worker.fiber().Pause([&filler]() -> Awaitable<void> {
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    net::SpawnDetached(executor, [filler] { return filler->Run(); });
  });
}

Status ReadSpool(const DownloadSource& source, PackSpool::Reader& reader, const query::Sink& sink) {
  Worker& worker = source.worker;
  const std::stop_callback on_gone(worker.cancelled(), [&reader] { reader.Cancel(); });
  query::MemoryCharge held;
  for (;;) {
    const PackSpool::Piece piece = QUORATE_TRY(
        worker.fiber().Await<Result<PackSpool::Piece>>([&reader] { return reader.Next(); }));
    if (piece.bytes.empty()) {
      const std::optional<Error> failure = reader.end().refusal;
      return failure ? Status(*failure) : Ok();
    }
    // Only now, because readers that wait for the filler must leave the memory to its process.
    if (held == nullptr) {
      held = QUORATE_TRY(worker.Charge(PackSpool::kSegmentBytes));
    }
    QUORATE_TRY(source.repo.host().Pace());
    QUORATE_TRY(sink(piece.bytes));
  }
}

}  // namespace

Status ShareDownload(const DownloadSource& source, const std::string& key,
                     const DownloadWriter& write, const query::Sink& sink) {
  PackCache& cache = source.worker.services().packs;
  if (!cache.is_on()) {
    return write(source, sink);
  }
  source.worker.ReturnPlace();
  // The objects' key has the partition and its newest removal, so no answer outlives a purge or a deletion.
  PackCache::Place place =
      cache.Join("download " + source.repo.host().ObjectsKey() + " " + key, source.worker.client());
  const bool is_first = place.to_fill != nullptr;
  if (is_first) {
    StartFilling(source, write, std::move(place.to_fill));
  }
  bool has_sent = false;
  Status read = ReadSpool(source, *place.reader, [&](std::string_view bytes) {
    has_sent = true;
    return sink(bytes);
  });
  place.reader = nullptr;
  // The limits of another caller, or a fault of the cache's disk, must not fail this request.
  const bool tries_alone = !read && !has_sent && (!is_first || !cache.is_on()) &&
                           !source.worker.cancelled().stop_requested();
  return tries_alone ? write(source, sink) : read;
}

}  // namespace quorate::service
