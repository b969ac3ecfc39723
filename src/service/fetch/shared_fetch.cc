#include "service/fetch/shared_fetch.h"

#include <functional>
#include <stop_token>
#include <utility>

#include "base/digest.h"
#include "git/protocol/pkt_line.h"
#include "net/context_life.h"
#include "net/side_tasks.h"
#include "service/admission/admission.h"
#include "service/fetch/pack_cache.h"

namespace quorate::service {
namespace {

// `git upload-pack` only logs these.
bool NamesOnlyTheClient(std::string_view capability) {
  return capability.starts_with("agent=") || capability.starts_with("session-id=");
}

// The first line of a v0 or v1 request ends with the client's capabilities.
std::string WithoutClient(std::string_view line) {
  std::string kept;
  while (!line.empty()) {
    const std::size_t end = std::min(line.find(' '), line.size());
    if (!NamesOnlyTheClient(line.substr(0, end))) {
      kept += line.substr(0, end);
      kept += ' ';
    }
    line.remove_prefix(std::min(end + 1, line.size()));
  }
  return kept;
}

// Returns the request without what names only the client. Nullopt if it is not shared.
std::optional<std::string> Normalized(git::ProtocolVersion version, std::string_view body) {
  std::string kept;
  bool in_head = true;
  while (!body.empty()) {
    const Result<std::optional<git::Packet>> packet = git::TakePacket(body);
    if (!packet || !packet->has_value()) {
      return std::nullopt;
    }
    const std::string_view line = git::WithoutNewline((*packet)->payload);
    if ((*packet)->kind != git::Packet::Kind::kData) {
      kept += '\0';
      kept += static_cast<char>((*packet)->kind);
      in_head = false;
      continue;
    }
    if (line.starts_with("have ")) {
      return std::nullopt;
    }
    if (!in_head) {
      git::AppendPacket(kept, line);
    } else if (version != git::ProtocolVersion::kV2) {
      git::AppendPacket(kept, WithoutClient(line));
      in_head = false;
    } else if (!NamesOnlyTheClient(line)) {
      git::AppendPacket(kept, line);
    }
  }
  return kept;
}

class Filler {
 public:
  Filler(const Services& services, SharedFetch fetch, std::shared_ptr<PackSpool> spool)
      : services_(services), fetch_(std::move(fetch)), spool_(std::move(spool)) {}

  Awaitable<void> Run() {
    spool_->Finish(co_await Answer(), reserve_);
    if (!spool_->is_open()) {
      services_.packs.Forget(spool_);
    }
  }

 private:
  Awaitable<PackSpool::End> Answer();
  Awaitable<PackSpool::End> Serve(UploadPackProcess& process);
  Awaitable<void> Feed(ServiceChild& child);

  const Services& services_;
  const SharedFetch fetch_;
  const std::shared_ptr<PackSpool> spool_;
  const std::function<bool()> reserve_ = std::bind_front(&PackCache::Reserve, &services_.packs);
};

Awaitable<PackSpool::End> Filler::Answer() {
  std::stop_source gone;
  spool_->OnAbandoned([&gone] { gone.request_stop(); });
  Result<Admission::Grant> permit = co_await services_.admission.Admit(
      WorkClass::kFetchProcess, spool_->client(), gone.get_token());
  spool_->OnAbandoned(nullptr);
  if (!permit) {
    co_return PackSpool::End{.refusal = permit.error()};
  }
  Result<std::unique_ptr<UploadPackProcess>> process = co_await UploadPackProcess::Start(
      services_, fetch_.repository, fetch_.view, fetch_.version, permit->limits, spool_->client());
  if (!process) {
    co_return PackSpool::End{.refusal = process.error()};
  }
  co_return co_await Serve(**process);
}

Awaitable<PackSpool::End> Filler::Serve(UploadPackProcess& process) {
  ServiceChild& child = process.child();
  PackSpool::End end;
  spool_->OnAbandoned([&child] { child.Kill(); });
  net::SideTasks others(co_await asio::this_coro::executor);
  others.Start([this, &child] { return Feed(child); });
  others.Start(
      [&end, &child]() -> Awaitable<void> { end.errors = co_await child.CollectErrors(); });
  for (;;) {
    const std::span<char> space = co_await spool_->FreeBuffer();
    if (space.empty()) {
      break;
    }
    const std::size_t size = co_await process.ReadOutput(space);
    if (size == 0) {
      break;
    }
    spool_->Append(size, reserve_);
  }
  co_await others.Join();
  spool_->OnAbandoned(nullptr);
  end.status = co_await process.Wait(end.errors);
  co_return end;
}

Awaitable<void> Filler::Feed(ServiceChild& child) {
  const Status fed = co_await child.WriteInput(fetch_.body);
  static_cast<void>(fed);  // The process says why it did not read everything.
  child.CloseInput();
}

}  // namespace

std::optional<std::string> SharedFetchKey(git::ProtocolVersion version, std::string_view body) {
  const std::optional<std::string> request = Normalized(version, body);
  if (!request) {
    return std::nullopt;
  }
  return std::string(git::ProtocolVersionKey(version)) + " " + Sha256(*request).ToHex();
}

Awaitable<void> StartSharedFetch(const Services& services, SharedFetch fetch,
                                 std::shared_ptr<PackSpool> spool) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  auto filler = std::make_shared<Filler>(services, std::move(fetch), std::move(spool));
  net::SpawnDetached(executor, [filler] { return filler->Run(); });
}

}  // namespace quorate::service
