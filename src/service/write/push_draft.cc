#include "service/write/push_draft.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/hop.h"
#include "query/write/new_objects.h"
#include "service/admission/admission.h"
#include "service/cancel_watch.h"

namespace quorate::service {
namespace {

class DraftPackSource final : public Source {
 public:
  // The pack is `bytes`, or the file `path`.
  DraftPackSource(Worker& worker, std::string_view bytes, std::string path)
      : worker_(worker), unread_(bytes), path_(std::move(path)) {}

  Awaitable<Result<std::string_view>> Read() override {
    constexpr std::size_t kPieceBytes = 256 << 10;
    if (!path_.empty()) {
      const ServiceDeps& deps = worker_.services().deps;
      auto read = [&] { return deps.files.ReadRange(path_, offset_, kPieceBytes); };
      Result<std::string> piece = co_await net::OnPool(deps.git, read);
      if (!piece) {
        co_return piece.error();
      }
      piece_ = *std::move(piece);
      unread_ = piece_;
    }
    const std::string_view next = unread_.substr(0, kPieceBytes);
    unread_.remove_prefix(next.size());
    offset_ += next.size();
    co_return next;
  }
  void StopReading() override {}

  std::unique_ptr<net::GoneWatch> WatchGone(std::function<void()> on_gone) override {
    return std::make_unique<CancelWatch>(worker_.cancelled(), std::move(on_gone));
  }
  net::Client& client() override { return worker_.client(); }

 private:
  Worker& worker_;
  std::string_view unread_;
  const std::string path_;
  std::string piece_;
  std::uint64_t offset_ = 0;
};

class SilentProgress final : public ProgressSink {
 public:
  void OnNamed(std::string_view /*transaction*/) override {}
  std::chrono::milliseconds period() const override { return std::chrono::minutes(1); }
  Awaitable<Status> Tick(std::string_view /*progress*/) override { co_return Ok(); }
};

}  // namespace

Result<PushOutcome> PushDraft(Draft& draft, RepositoryHandle repository, git::PushRequest request,
                              PushGate* gate) {
  Worker& worker = draft.worker();
  DraftFile pack(draft);
  std::vector<git::ObjectId> tips;
  for (const git::PushCommand& command : request.commands) {
    if (!command.deletes()) {
      tips.push_back(command.new_id);
    }
  }
  if (request.expects_pack()) {
    QUORATE_TRY(query::PackNewObjects(
        draft.repo(), tips, [&pack](std::string_view bytes) { return pack.Append(bytes); }));
  }
  const std::string path = pack.is_in_memory() ? "" : QUORATE_TRY(pack.ToPath());
  DraftPackSource source(worker, pack.bytes(), path);
  SilentProgress progress;
  PushTarget target{.name = draft.repository()->name(),
                    .repository = std::move(repository),
                    .began = worker.services().deps.clock.Monotonic(),
                    .gate = gate};
  return worker.fiber().Await<PushOutcome>([&] {
    return RunPush(worker.services(), draft.context(), std::move(target), std::move(request),
                   source, progress);
  });
}

Status CommitDraft(Draft& draft, const RefPlan& plan) {
  Worker& worker = draft.worker();
  std::vector<git::ObjectId> tips = plan.held;
  for (const RefMove& move : plan.moves) {
    tips.push_back(move.value);
  }
  const std::unique_ptr<objects::PackReceiver> receiver =
      draft.repository()->objects().NewReceiver(worker.cancelled());
  QUORATE_TRY(query::PackNewObjects(
      draft.repo(), tips, [&receiver](std::string_view bytes) { return receiver->Write(bytes); }));
  NewObjects objects{.receiver = *receiver, .pack = QUORATE_TRY(receiver->Finish())};
  return MoveRefs(
      worker, draft.context(), draft.repository(), [&plan](query::Repo&) { return plan; },
      &objects);
}

}  // namespace quorate::service
