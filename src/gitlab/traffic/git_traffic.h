// What the RPCs for fetches and pushes share. Everything runs on the strand of the call.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "git/protocol/protocol.h"
#include "gitlab/internal/rpc.h"
#include "service/channel.h"

namespace quorate::gitlab {

// The exit status of Git after a fatal error.
inline constexpr int kGitDied = 128;

// A service::Channel whose client is the caller of an RPC.
class CallChannel : public service::Channel {
 public:
  explicit CallChannel(Exchange& exchange) : exchange_(exchange) {}

  void StopReading() override { exchange_.call().InterruptRead(); }
  std::unique_ptr<net::GoneWatch> WatchGone(std::function<void()> on_gone) override;
  net::Client& client() override { return exchange_.call().client(); }
  Awaitable<Status> Write(std::string_view piece) override;
  Awaitable<Status> Finish(std::string_view piece) override { return Write(piece); }
  bool started() const override { return started_; }

 protected:
  Exchange& exchange() { return exchange_; }

 private:
  // Takes at most 128 KiB.
  virtual Awaitable<Status> Send(std::string_view piece) = 0;

  Exchange& exchange_;
  bool started_ = false;
};

// Gives the repository of the request the configuration that GitLab expects, and the variables of the call.
Status Configure(Request& request, git::Service service,
                 const google::protobuf::RepeatedPtrField<std::string>& options);

git::ProtocolVersion VersionOf(const std::string& git_protocol);

// Over HTTP a line with the name of the service comes first, in every version of the protocol.
Awaitable<Status> SendAdvertisement(Request& request, git::Service service,
                                    git::ProtocolVersion version, bool over_http,
                                    service::Channel& channel);

}  // namespace quorate::gitlab
