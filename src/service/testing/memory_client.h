// What a client without a socket needs to call the service layer.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/context_life.h"
#include "service/channel.h"
#include "service/push/push_session.h"

namespace quorate::service {

// Sends its request in small pieces, and keeps the answer.
class MemoryChannel final : public Channel, public ProgressSink {
 public:
  explicit MemoryChannel(std::string request, std::size_t piece_bytes = 7)
      : request_(std::move(request)), piece_bytes_(piece_bytes) {}

  Awaitable<Result<std::string_view>> Read() override {
    const std::string_view piece = std::string_view(request_).substr(read_, piece_bytes_);
    read_ += piece.size();
    co_return piece;
  }
  void StopReading() override {}
  std::unique_ptr<net::GoneWatch> WatchGone(std::function<void()> /*on_gone*/) override {
    return nullptr;
  }
  net::Client& client() override { return client_; }
  Awaitable<Status> Write(std::string_view piece) override {
    answer_ = answer_.value_or("").append(piece);
    co_return Ok();
  }
  Awaitable<Status> Finish(std::string_view piece) override { return Write(piece); }
  bool started() const override { return answer_.has_value(); }

  void OnNamed(std::string_view /*transaction*/) override {}
  std::chrono::milliseconds period() const override { return std::chrono::seconds(1); }
  Awaitable<Status> Tick(std::string_view /*progress*/) override { co_return Ok(); }

  std::string answer() const { return answer_.value_or(""); }

 private:
  const std::string request_;
  const std::size_t piece_bytes_;
  std::size_t read_ = 0;
  std::optional<std::string> answer_;
  net::Client client_{[] {}};
};

// Runs coroutines to their end on the calling thread, one at a time.
class CoroutineRunner {
 public:
  template <class T>
  T Run(Awaitable<T> work) {
    std::optional<T> result;
    auto busy = asio::make_work_guard(*context_);
    asio::co_spawn(*context_, Keep(std::move(work), result),
                   [&busy](const std::exception_ptr&) { busy.reset(); });
    context_->restart();
    context_->run();
    return std::move(result).value();
  }

 private:
  template <class T>
  static Awaitable<void> Keep(Awaitable<T> work, std::optional<T>& result) {
    result.emplace(co_await std::move(work));
  }

  const std::shared_ptr<asio::io_context> context_ = net::ContextLife::MakeContext();
};

}  // namespace quorate::service
