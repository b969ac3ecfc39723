// The RPCs that carry advertisements, fetches and remote archives.
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "git/protocol/archive_request.h"
#include "git/protocol/fetch_conversation.h"
#include "gitlab/traffic/git_traffic.h"
#include "service/fetch/fetch_session.h"
#include "service/fetch/upload_archive.h"

namespace quorate::gitlab {
namespace {

using Next = Result<std::optional<std::string_view>>;

// Counts what a client asks for. GitLab tells a clone from a fetch by that.
class Negotiation {
 public:
  void Poll(std::string_view bytes) {
    figures_.set_payload_size(figures_.payload_size() + std::ssize(bytes));
    for (Result<std::optional<git::Packet>> packet = std::optional<git::Packet>();
         !broken_ && !bytes.empty();) {
      packet = packets_.Next(bytes);
      broken_ = !packet;
      if (packet && *packet) {
        Count(git::WithoutNewline((*packet)->payload));
      }
    }
  }

  const gitaly::PackfileNegotiationStatistics& figures() const { return figures_; }

 private:
  void Count(std::string_view line) {
    figures_.set_packets(figures_.packets() + 1);
    figures_.set_wants(figures_.wants() + (line.starts_with("want ") ? 1 : 0));
    figures_.set_haves(figures_.haves() + (line.starts_with("have ") ? 1 : 0));
    figures_.set_shallows(figures_.shallows() + (line.starts_with("shallow ") ? 1 : 0));
    if (git::TakePrefix(line, "deepen") && line.contains(' ')) {
      figures_.set_deepen(git::SanitizedToken(line.substr(line.find(' ') + 1)));
    } else if (git::TakePrefix(line, "filter ")) {
      figures_.set_filter(git::SanitizedToken(line));
    }
  }

  git::PktLineDecoder packets_;
  bool broken_ = false;
  gitaly::PackfileNegotiationStatistics figures_;
};

// A channel whose request is known already.
class AnswerChannel : public CallChannel {
 public:
  using CallChannel::CallChannel;

  void Ask(std::string_view request) { request_ = request; }
  Awaitable<Result<std::string_view>> Read() override { co_return std::exchange(request_, {}); }

 private:
  std::string_view request_;
};

// Sends each piece as the field `kField` of a message.
template <class Response, std::string* (Response::*kField)()>
class FieldChannel final : public AnswerChannel {
 public:
  using AnswerChannel::AnswerChannel;

 private:
  Awaitable<Status> Send(std::string_view piece) override {
    Response response;
    *(response.*kField)() = piece;
    const std::string message = response.SerializeAsString();
    co_return co_await exchange().Write(message);
  }
};

template <git::Service kService>
Awaitable<Status> InfoRefs(Request& request) {
  gitaly::InfoRefsRequest asked;
  Status ready = Parse(request.message, asked);
  if (ready = ready ? Configure(request, kService, asked.git_config_options()) : ready; !ready) {
    co_return ready;
  }
  FieldChannel<gitaly::InfoRefsResponse, &gitaly::InfoRefsResponse::mutable_data> channel(
      request.exchange);
  co_return co_await SendAdvertisement(request, kService, VersionOf(asked.git_protocol()),
                                       /*over_http=*/true, channel);
}

class HttpFetchChannel final : public CallChannel {
 public:
  HttpFetchChannel(Exchange& exchange, Negotiation& negotiation)
      : CallChannel(exchange), negotiation_(negotiation) {}

  Awaitable<Result<std::string_view>> Read() override {
    const Next next = co_await exchange().Read();
    if (!next) {
      co_return next.error();
    }
    negotiation_.Poll(next->value_or(""));
    co_return next->value_or("");
  }

 private:
  Awaitable<Status> Send(std::string_view piece) override { return exchange().WriteSide(piece); }

  Negotiation& negotiation_;
};

// Returns the error with which Gitaly reports that `git upload-pack` has failed.
Awaitable<Status> Fetch(Request& request, git::ProtocolVersion version, service::Channel& channel,
                        StatusCode failure) {
  service::FetchNotes notes;
  const Status fetched = co_await service::RunFetch(request.backend.services, request.caller,
                                                    request.repository, version, channel, notes);
  if (fetched ? notes.refused : fetched.error().code() == Code::kInvalidArgument) {
    co_return Refusal(failure,
                      fetched ? "upload-pack has refused the request" : fetched.error().message());
  }
  co_return fetched;
}

template <class Response>
Awaitable<Status> SendFigures(Exchange& exchange, const Negotiation& negotiation) {
  Response response;
  *response.mutable_packfile_negotiation_statistics() = negotiation.figures();
  const std::string message = response.SerializeAsString();
  co_return co_await exchange.Write(message);
}

Awaitable<Status> PostUploadPack(Request& request) {
  gitaly::PostUploadPackWithSidechannelRequest asked;
  Status going = Parse(request.message, asked);
  going = going ? Configure(request, git::Service::kUploadPack, asked.git_config_options()) : going;
  Negotiation negotiation;
  HttpFetchChannel channel(request.exchange, negotiation);
  if (going) {
    going = co_await Fetch(request, VersionOf(asked.git_protocol()), channel,
                           StatusCode::kFailedPrecondition);
  }
  if (going) {
    going = co_await SendFigures<gitaly::PostUploadPackWithSidechannelResponse>(request.exchange,
                                                                                negotiation);
  }
  co_return going;
}

// Standard output is band 1 of the sidechannel.
class SshFetchChannel final : public AnswerChannel {
 public:
  SshFetchChannel(Exchange& exchange, git::FetchConversation& conversation)
      : AnswerChannel(exchange), conversation_(conversation) {}

 private:
  Awaitable<Status> Send(std::string_view piece) override {
    const Result<std::string_view> unseen = conversation_.Pass(piece);
    std::string bytes;
    git::AppendSideband(bytes, git::Band::kData, unseen ? *unseen : piece);
    co_return co_await exchange().WriteSide(bytes);
  }

  git::FetchConversation& conversation_;
};

Awaitable<Status> Converse(Request& request, git::ProtocolVersion version,
                           Negotiation& negotiation) {
  constexpr std::size_t kRequestBytesMax = 64 << 20;
  const bool is_v2 = version == git::ProtocolVersion::kV2;
  git::FetchConversation conversation(is_v2, kRequestBytesMax);
  SshFetchChannel first(request.exchange, conversation);
  Status going = co_await SendAdvertisement(request, git::Service::kUploadPack, version,
                                            /*over_http=*/false, first);
  for (std::string_view input; going && !conversation.ended();) {
    const Result<std::optional<std::string>> due = conversation.Take(input);
    if (!due) {
      co_return due.error();
    }
    if (*due) {
      SshFetchChannel channel(request.exchange, conversation);
      channel.Ask(**due);
      going = co_await Fetch(request, version, channel, StatusCode::kInternal);
    } else if (!conversation.ended()) {
      const Next next = co_await request.exchange.Read();
      if (!next || !*next) {
        co_return !next ? next.error()
        : is_v2 && conversation.is_idle()
            ? Ok()
            : Error(Code::kCancelled, "the remote end hung up unexpectedly");
      }
      negotiation.Poll(input = **next);
    }
  }
  co_return going;
}

Awaitable<Status> SshUploadPack(Request& request) {
  gitaly::SSHUploadPackWithSidechannelRequest asked;
  Status going = Parse(request.message, asked);
  going = going ? Configure(request, git::Service::kUploadPack, asked.git_config_options()) : going;
  Negotiation negotiation;
  if (going) {
    going = co_await Converse(request, VersionOf(asked.git_protocol()), negotiation);
  }
  if (going) {
    going = co_await SendFigures<gitaly::SSHUploadPackWithSidechannelResponse>(request.exchange,
                                                                               negotiation);
  }
  co_return going;
}

// The client sends its arguments and a flush, and then only reads.
Awaitable<Result<std::string>> ReadArguments(Exchange& exchange) {
  std::string arguments;
  for (bool complete = false; !complete && arguments.size() <= git::kArchiveRequestBytesMax;) {
    const Next next = co_await exchange.Read();
    gitaly::SSHUploadArchiveRequest more;
    if (const Status parsed = next ? Parse(next->value_or(""), more) : next.error(); !parsed) {
      co_return parsed.error();
    }
    arguments += more.stdin();
    complete = !*next;
    std::string_view rest = arguments;
    for (auto packet = git::TakePacket(rest); !complete && (!packet || *packet);
         packet = git::TakePacket(rest)) {
      complete = !packet || (*packet)->kind == git::Packet::Kind::kFlush;
    }
  }
  co_return arguments;
}

Awaitable<Status> SshUploadArchive(Request& request) {
  gitaly::SSHUploadArchiveRequest asked;
  Status going = Parse(request.message, asked);
  going = going && !asked.stdin().empty() ? Invalid("non-empty stdin in first request") : going;
  if (going = going ? Configure(request, git::Service::kUploadPack, {}) : going; !going) {
    co_return going;
  }
  const Result<std::string> arguments = co_await ReadArguments(request.exchange);
  if (!arguments) {
    co_return arguments.error();
  }
  using Response = gitaly::SSHUploadArchiveResponse;
  FieldChannel<Response, &Response::mutable_stdout> channel(request.exchange);
  channel.Ask(*arguments);
  bool refused = false;
  going = co_await service::RunUploadArchive(request.backend.services, request.caller,
                                             request.repository, channel, refused);
  if (going) {
    Response response;
    response.mutable_exit_status()->set_value(refused ? kGitDied : 0);
    const std::string message = response.SerializeAsString();
    going = co_await request.exchange.Write(message);
  }
  going =
      going && refused ? Error(Code::kInternal, "upload-archive has refused the request") : going;
  co_return going;
}

}  // namespace

std::vector<Rpc> FetchRpcs() {
  return {
      {"SSHService/SSHUploadArchive", Rpc::Needs::kReplica, SshUploadArchive},
      {"SSHService/SSHUploadPackWithSidechannel", Rpc::Needs::kReplica, SshUploadPack},
      {"SmartHTTPService/InfoRefsReceivePack", Rpc::Needs::kReplica,
       InfoRefs<git::Service::kReceivePack>},
      {"SmartHTTPService/InfoRefsUploadPack", Rpc::Needs::kReplica,
       InfoRefs<git::Service::kUploadPack>},
      {"SmartHTTPService/PostUploadPackWithSidechannel", Rpc::Needs::kReplica, PostUploadPack},
  };
}

}  // namespace quorate::gitlab
