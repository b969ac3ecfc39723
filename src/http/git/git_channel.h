// GitChannel: the body of a POST of Git's smart HTTP and its answer, as a Channel.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "git/protocol/protocol.h"
#include "git/protocol/sideband_notice.h"
#include "http/transport/exchange.h"
#include "service/channel.h"

namespace quorate::http {

// Belongs to the connection's strand.
class GitChannel final : public service::Channel {
 public:
  GitChannel(Exchange& exchange, git::Service git_service)
      : GitChannel(exchange, git::ServiceName(git_service)) {}
  // `service` is a string constant, such as "git-upload-archive".
  GitChannel(Exchange& exchange, std::string_view service)
      : exchange_(exchange), service_(service) {}

  // Checks the Content-Type and sets up the decoding of the body. If the request is not acceptable,
  // answers it and returns false.
  Awaitable<bool> Accept();
  // The next Read() returns these bytes again. REQUIRES: they are the end of the last ones.
  void Unread(std::string_view bytes) { unread_ = bytes; }
  // Git shows this line if the answer has a side band. REQUIRES: no answer has begun.
  void Warn(std::string line) { notice_ = git::SidebandNotice(std::move(line)); }

  Awaitable<Result<std::string_view>> Read() override;
  void StopReading() override { exchange_.StopReading(); }
  std::unique_ptr<net::GoneWatch> WatchGone(std::function<void()> on_gone) override {
    return exchange_.WatchGone(std::move(on_gone));
  }
  net::Client& client() override { return exchange_.client(); }
  Awaitable<Status> Write(std::string_view piece) override;
  Awaitable<Status> Finish(std::string_view piece) override;
  bool started() const override { return exchange_.response().started(); }

 private:
  std::string ContentType(std::string_view direction) const;

  Exchange& exchange_;
  const std::string_view service_;
  std::string_view unread_;
  git::SidebandNotice notice_;
  bool ended_ = false;
};

Awaitable<void> SendGitError(Exchange& exchange, const Error& error);

}  // namespace quorate::http
