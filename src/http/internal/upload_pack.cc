#include "http/internal/upload_pack.h"

#include <optional>
#include <stop_token>
#include <utility>

#include "base/bytes.h"
#include "git/fetch_request.h"
#include "git/pkt_line.h"
#include "http/internal/fetch_guard.h"
#include "http/internal/in_process_fetch.h"
#include "http/internal/ref_answers.h"
#include "http/internal/service_child.h"
#include "http/internal/shared_fetch.h"
#include "http/internal/upload_pack_process.h"
#include "net/side_tasks.h"

namespace quorate::http {
namespace {

constexpr std::string_view kResultType = "application/x-git-upload-pack-result";
// A request up to this size is read whole before a process is started for it, so that a slow client
// does not occupy one.
constexpr std::size_t kGatherBytesMax = 256 << 10;
// Of a request in which each object must be looked at. Git's clients send much less.
constexpr std::size_t kGuardedBytesMax = 64 << 20;
// The output of a process is kept up to this size, in case the process fails. The longest packet
// fits.
constexpr std::size_t kSaidBytesMax = 64 << 10;

Awaitable<void> SendResult(Exchange& exchange, std::string_view body) {
  ResponseHead head = GitHead(std::string(kResultType));
  const Status sent = co_await exchange.response().Send(std::move(head), body);
  static_cast<void>(sent);  // A client that left needs no answer.
}

Awaitable<void> SendErrorPacket(Exchange& exchange, std::string_view message) {
  std::string packet;
  git::AppendErrorPacket(packet, message);
  co_await SendResult(exchange, packet);
}

// Sends the error of a malformed request as an ERR packet, because Git shows that to its user.
// Other errors become an HTTP status.
Awaitable<void> SendRequestError(Exchange& exchange, const Error& error) {
  if (error.code() == Code::kInvalidArgument) {
    co_await SendErrorPacket(exchange, error.message());
  } else {
    co_await SendBodyError(exchange, error);
  }
}

// Returns whether an ERR packet may follow the output `said`. It may after whole packets, unless a
// pack, a side band or another ERR has begun.
bool MayTellError(std::string_view said) {
  while (!said.empty()) {
    const Result<std::optional<git::Packet>> packet = git::TakePacket(said);
    if (!packet || !packet->has_value()) {
      return false;
    }
    const std::string_view text = git::WithoutNewline((*packet)->payload);
    const bool in_band = !text.empty() && text.front() >= 1 && text.front() <= 3;
    if (in_band || text == "packfile" || text.starts_with("ERR ")) {
      return false;
    }
  }
  return true;
}

// Finds the reason why `git upload-pack` failed in its stderr. Empty if there is no clear one.
std::string CauseOf(std::string_view errors) {
  constexpr std::string_view kFatal = "fatal: ";
  constexpr std::string_view kSelf = "git upload-pack: ";
  const std::size_t at = errors.find(kFatal);
  if (at == std::string_view::npos) {
    return "";
  }
  errors.remove_prefix(at + kFatal.size());
  errors = errors.substr(0, errors.find('\n'));
  if (errors == "the remote end hung up unexpectedly") {
    return "the request ends too early";
  }
  if (errors.starts_with(kSelf)) {
    errors.remove_prefix(kSelf.size());
  }
  return Printable(errors);
}

// One fetch request. A small one is answered in process, any other by `git upload-pack`.
class Fetch {
 public:
  Fetch(const Services& services, Exchange& exchange, RepositoryHandle repository,
        git::ProtocolVersion version)
      : services_(services),
        exchange_(exchange),
        repository_(std::move(repository)),
        version_(version) {}

  // `begin` is the part of the request that was already read. `arguments` is the offset at which
  // the arguments of a v2 fetch begin in it; nothing for other requests.
  Awaitable<void> Run(std::string begin, std::optional<std::size_t> arguments = std::nullopt);

 private:
  Awaitable<Status> Gather(std::size_t bytes_max);
  Awaitable<bool> IsAllowed();
  Awaitable<bool> RunShared();
  Awaitable<bool> StreamShared(PackSpool::Reader& reader);
  Awaitable<void> RunProcess();
  Awaitable<void> Feed(ServiceChild& child);
  Awaitable<void> net::Stream(ServiceChild& child);
  Awaitable<bool> Send(std::string_view output);
  Awaitable<void> Conclude(int status);
  void RememberOutput(std::string_view piece);
  Awaitable<void> SendFailure(int status);
  void LogFailure(int status);

  const Services& services_;
  Exchange& exchange_;
  const RepositoryHandle repository_;
  const git::ProtocolVersion version_;

  std::string begin_;  // Read from the client, not yet written to the process.
  bool body_ended_ = false;
  UploadPackProcess::View view_;
  std::string errors_;  // The stderr of the process.
  std::unique_ptr<Exchange::GoneWatch> watch_;
  std::optional<Error> cut_;   // Set if the client left, or its request broke off or is too long.
  bool output_ended_ = false;  // The process needs no more input.
  // The output of the process; nothing after it exceeded kSaidBytesMax.
  std::optional<std::string> said_{std::in_place};
};

// Returns false if it sent an answer.
Awaitable<bool> Fetch::IsAllowed() {
  const Status gathered = co_await Gather(kGuardedBytesMax);
  if (!gathered) {
    co_await SendBodyError(exchange_, gathered.error());
    co_return false;
  }
  if (!body_ended_) {
    co_await SendErrorPacket(exchange_, "upload-pack: the request is too long");
    co_return false;
  }
  const Result<std::optional<git::ObjectId>> refused =
      co_await FindRefusedWant(services_, *repository_, begin_);
  if (!refused) {
    co_await SendError(exchange_, refused.error());
    co_return false;
  }
  if (*refused) {
    co_await SendErrorPacket(exchange_, "upload-pack: not our ref " + (*refused)->ToHex());
  }
  co_return !*refused;
}

Awaitable<Status> Fetch::Gather(std::size_t bytes_max) {
  while (!body_ended_ && begin_.size() < bytes_max) {
    Result<std::string_view> piece = co_await exchange_.body().Read();
    if (!piece) {
      co_return std::move(piece).error();
    }
    body_ended_ = piece->empty();
    begin_ += *piece;
  }
  co_return Ok();
}

Awaitable<void> Fetch::Run(std::string begin, std::optional<std::size_t> arguments) {
  begin_ = std::move(begin);
  const Status gathered = co_await Gather(kGatherBytesMax);
  if (!gathered) {
    co_await SendBodyError(exchange_, gathered.error());
    co_return;
  }
  if (NeedsGuard(*repository_)) {
    const bool allowed = co_await IsAllowed();
    if (!allowed) {
      co_return;
    }
  }
  // A v2 fetch that has arrived completely may be small enough to need no process.
  if (body_ended_ && arguments.has_value()) {
    const std::optional<std::string> answer = co_await AnswerInProcess(
        services_, *repository_, std::string_view(begin_).substr(*arguments));
    if (answer.has_value()) {
      exchange_.notes().by = "memory";
      services_.metrics.fetches_by_memory.Add();
      co_await SendResult(exchange_, *answer);
      co_return;
    }
  }
  const bool is_fetch = arguments.has_value() || version_ != git::ProtocolVersion::kV2;
  if (body_ended_ && is_fetch && services_.packs.is_on()) {
    if (co_await RunShared()) {
      co_return;
    }
  }
  exchange_.notes().by = "process";
  services_.metrics.fetches_by_process.Add();
  co_await RunProcess();
}

// Answers from the pack cache. Returns false if nothing was sent, and a process must answer.
Awaitable<bool> Fetch::RunShared() {
  const std::optional<std::string> key = SharedFetchKey(version_, begin_);
  if (!key) {
    co_return false;
  }
  Result<UploadPackProcess::View> view =
      co_await UploadPackProcess::FindView(services_, *repository_);
  if (!view) {
    co_await SendError(exchange_, view.error());
    co_return true;
  }
  view_ = std::move(*view);
  PackCache::Place place = services_.packs.Join(view_->path() + " " + *key, exchange_.client());
  const bool is_new = place.to_fill != nullptr;
  if (is_new) {
    SharedFetch fetch{
        .repository = repository_, .view = view_, .version = version_, .body = begin_};
    co_await StartSharedFetch(services_, std::move(fetch), std::move(place.to_fill));
  }
  if (!co_await StreamShared(*place.reader)) {
    co_return false;
  }
  exchange_.notes().by = is_new ? "process" : "cache";
  (is_new ? services_.metrics.fetches_by_process : services_.metrics.fetches_by_cache).Add();
  PackSpool::End end;
  if (!cut_) {
    end = place.reader->end();
  }
  place.reader = nullptr;
  if (end.refusal) {
    co_await SendError(exchange_, *end.refusal);
    co_return true;
  }
  errors_ = std::move(end.errors);
  co_await Conclude(end.status);
  co_return true;
}

// Returns false if the file of the answer cannot be read and nothing was sent.
Awaitable<bool> Fetch::StreamShared(PackSpool::Reader& reader) {
  watch_ = exchange_.WatchGone([&reader] { reader.Cancel(); });
  for (;;) {
    const Result<PackSpool::Piece> piece = co_await reader.Next();
    if (!piece && piece.error().code() != Code::kCancelled && !exchange_.response().started()) {
      watch_.reset();
      co_return false;
    }
    if (!piece) {
      cut_ = piece.error();
      break;
    }
    if (piece->bytes.empty()) {
      break;
    }
    if (!co_await Send(piece->bytes)) {
      break;
    }
  }
  watch_.reset();
  co_return true;
}

// Sends output of the process. Returns false if the client is gone.
Awaitable<bool> Fetch::Send(std::string_view output) {
  ResponseWriter& response = exchange_.response();
  if (!response.started()) {
    response.Start(GitHead(std::string(kResultType)));
  }
  RememberOutput(output);
  const Status sent = co_await response.Write(output);
  if (!sent) {
    cut_ = sent.error();
  }
  co_return sent.has_value();
}

Awaitable<void> Fetch::RunProcess() {
  // A client that leaves while it waits for a permit also leaves the queue. Its departure is
  // visible only if it has nothing more to send.
  std::stop_source gone;
  if (body_ended_) {
    watch_ = exchange_.WatchGone([&gone] { gone.request_stop(); });
  }
  Result<ChildGate::Permit> permit =
      co_await services_.children.Acquire(exchange_.client(), gone.get_token());
  watch_.reset();
  if (!permit) {
    co_await SendError(exchange_, permit.error());
    co_return;
  }
  Result<UploadPackProcess::View> view =
      co_await UploadPackProcess::FindView(services_, *repository_);
  if (!view) {
    co_await SendError(exchange_, view.error());
    co_return;
  }
  view_ = std::move(*view);
  Result<std::unique_ptr<UploadPackProcess>> started =
      co_await UploadPackProcess::Start(services_, repository_, view_, version_);
  if (!started) {
    co_await SendError(exchange_, started.error());
    co_return;
  }

  // Three coroutines serve stdin, stdout and stderr at the same time. The process could block on a
  // pipe that is not served.
  ServiceChild& process = (*started)->child();
  net::SideTasks others(co_await asio::this_coro::executor);
  others.Start([this, &process] { return Feed(process); });
  others.Start(
      [this, &process]() -> Awaitable<void> { errors_ = co_await process.CollectErrors(); });
  co_await net::Stream(process);
  co_await others.Join();
  const Result<int> status = co_await process.Wait();
  co_await Conclude(status ? *status : 128);
}

Awaitable<void> Fetch::Feed(ServiceChild& child) {
  Status fed = co_await child.WriteInput(begin_);
  begin_ = {};
  while (fed && !body_ended_) {
    Result<std::string_view> piece = co_await exchange_.body().Read();
    if (!piece) {
      if (!output_ended_) {
        cut_ = std::move(piece).error();
        child.Kill();
      }
      break;
    }
    body_ended_ = piece->empty();
    if (!body_ended_) {
      fed = co_await child.WriteInput(*piece);
    }
  }
  child.CloseInput();
  // Notices a disconnect also while the process is silent. Otherwise git could spend minutes
  // packing for a client that has left.
  if (body_ended_ && !output_ended_) {
    watch_ = exchange_.WatchGone([this, &child] {
      cut_ = ClientGone();
      child.Kill();
    });
  }
}

Awaitable<void> Fetch::Stream(ServiceChild& child) {
  for (;;) {
    const std::string_view piece = co_await child.ReadOutput();
    if (piece.empty()) {
      break;
    }
    if (!co_await Send(piece)) {
      child.Kill();
      break;
    }
  }
  output_ended_ = true;
  watch_.reset();
  if (!body_ended_) {
    exchange_.StopReading();  // Feed() may wait for input that the process does not need.
  }
}

void Fetch::RememberOutput(std::string_view piece) {
  if (said_.has_value() && said_->size() + piece.size() <= kSaidBytesMax) {
    *said_ += piece;
  } else {
    said_.reset();
  }
}

// `status` is how the process ended, whose output was sent.
Awaitable<void> Fetch::Conclude(int status) {
  ResponseWriter& response = exchange_.response();
  if (cut_.has_value()) {
    // If the answer has begun, its missing end shows the client that it is incomplete.
    if (!response.started()) {
      co_await SendBodyError(exchange_, *cut_);
    }
    co_return;
  }
  if (status != 0) {
    LogFailure(status);
    co_await SendFailure(status);
    co_return;
  }
  if (!response.started()) {
    response.Start(GitHead(std::string(kResultType)));  // An empty answer is valid.
  }
  const Status sent = co_await response.Finish();
  static_cast<void>(sent);  // A client that left needs no answer.
}

// `git upload-pack` refuses most malformed requests without a message to the client. This sends its
// reason in an ERR packet, which Git shows.
Awaitable<void> Fetch::SendFailure(int status) {
  ResponseWriter& response = exchange_.response();
  const bool killed = status > 128;
  if (killed && !response.started()) {
    co_await SendText(exchange_, 503, "git upload-pack was killed");
    co_return;
  }
  if (said_.has_value() && MayTellError(*said_)) {
    const std::string cause = CauseOf(errors_);
    // A reason that contains paths of the server belongs in the log only.
    const bool unfit = killed || cause.empty() || cause.find(view_->path()) != std::string::npos ||
                       cause.find(repository_->objects().objects_directory()) != std::string::npos;
    const std::string message = "upload-pack: " + (unfit ? "failed on the server" : cause);
    if (!response.started()) {
      co_await SendErrorPacket(exchange_, message);
      co_return;
    }
    std::string packet;
    git::AppendErrorPacket(packet, message);
    const Status sent = co_await response.Write(packet);
    static_cast<void>(sent);  // Finish() fails, too.
  } else if (killed) {
    co_return;  // The missing end shows that the answer is incomplete.
  }
  const Status sent = co_await response.Finish();
  static_cast<void>(sent);  // A client that left needs no answer.
}

void Fetch::LogFailure(int status) {
  const std::string errors = Printable(errors_, 500);
  services_.deps.logger.Warn("git upload-pack failed",
                             {{"repository", std::string_view(repository_->name())},
                              {"status", static_cast<std::uint64_t>(status)},
                              {"stderr", std::string_view(errors)}});
}

Awaitable<void> HandleLsRefs(const Services& services, Exchange& exchange,
                             cluster::Repository& repository, std::string rest,
                             bool has_arguments) {
  git::LsRefsParser parser;
  std::string_view left = rest;
  Status fed = has_arguments ? parser.Feed(left) : Ok();
  while (fed && has_arguments && !parser.complete()) {
    Result<std::string_view> piece = co_await exchange.body().Read();
    if (!piece) {
      co_await SendBodyError(exchange, piece.error());
      co_return;
    }
    std::string_view more = *piece;
    fed = more.empty() ? parser.Finish() : parser.Feed(more);
  }
  if (!fed) {
    co_await SendRequestError(exchange, fed.error());
    co_return;
  }
  if (const RefCache::Answer known = FindLsRefs(services, repository, parser.request())) {
    co_await SendResult(exchange, *known);
    co_return;
  }
  auto render = [&](const RepositoryView& view) {
    return RenderLsRefs(services, repository, view, parser.request());
  };
  const Result<RefCache::Answer> answer =
      co_await ReadRepository(services, repository, std::move(render));
  if (!answer) {
    co_await SendError(exchange, answer.error());
    co_return;
  }
  co_await SendResult(exchange, **answer);
}

Awaitable<void> HandleV2(const Services& services, Exchange& exchange,
                         RepositoryHandle repository) {
  git::V2RequestParser parser(repository->format());
  std::string rest;
  while (!parser.complete()) {
    Result<std::string_view> piece = co_await exchange.body().Read();
    if (!piece) {
      co_await SendBodyError(exchange, piece.error());
      co_return;
    }
    std::string_view left = *piece;
    const bool ended = left.empty();
    const Status fed = ended ? parser.Finish() : parser.Feed(left);
    if (!fed) {
      co_await SendRequestError(exchange, fed.error());
      co_return;
    }
    rest = left;
    if (ended) {
      break;
    }
  }
  const git::V2RequestHead& head = parser.head();
  exchange.notes().session = head.session_id;
  if (head.command == git::V2Command::kNone) {
    co_await SendResult(exchange, "");
  } else if (head.command == git::V2Command::kLsRefs) {
    co_await HandleLsRefs(services, exchange, *repository, std::move(rest), head.has_arguments);
  } else {
    Fetch fetch(services, exchange, std::move(repository), git::ProtocolVersion::kV2);
    std::string begin = parser.bytes() + rest;
    std::optional<std::size_t> arguments;
    if (head.command == git::V2Command::kFetch && head.has_arguments) {
      arguments = parser.bytes().size();
    }
    co_await fetch.Run(std::move(begin), arguments);
  }
}

Awaitable<void> HandleV0(const Services& services, Exchange& exchange, RepositoryHandle repository,
                         git::ProtocolVersion version) {
  git::UploadRequestProbe probe(repository->format());
  std::string begin;
  bool ended = false;
  while (!ended && probe.kind() == git::UploadRequestProbe::Kind::kNeedsMore) {
    Result<std::string_view> piece = co_await exchange.body().Read();
    if (!piece) {
      co_await SendBodyError(exchange, piece.error());
      co_return;
    }
    ended = piece->empty();
    begin += *piece;
    const Status looked = probe.Look(begin);
    if (!looked) {
      co_await SendRequestError(exchange, looked.error());
      co_return;
    }
  }
  exchange.notes().session = probe.session_id();
  switch (probe.kind()) {
    case git::UploadRequestProbe::Kind::kNegotiation: {
      Fetch fetch(services, exchange, std::move(repository), version);
      co_await fetch.Run(std::move(begin));
      break;
    }
    case git::UploadRequestProbe::Kind::kFlushOnly:
      co_await SendResult(exchange, "");
      break;
    case git::UploadRequestProbe::Kind::kNeedsMore:
      co_await SendText(exchange, 400, "the request ends within its first packet");
  }
}

}  // namespace

Awaitable<bool> HandleInfoRefs(const Services& services, Exchange& exchange,
                               RepositoryHandle repository, git::Service service) {
  git::ProtocolVersion version = git::ParseGitProtocol(exchange.head().Find("git-protocol"));
  ResponseHead head =
      GitHead("application/x-" + std::string(git::ServiceName(service)) + "-advertisement");
  RefCache::Answer answer;
  if (service == git::Service::kReceivePack && version == git::ProtocolVersion::kV2) {
    version = git::ProtocolVersion::kV0;  // Protocol v2 has no push.
  }
  if (repository == nullptr) {
    answer = std::make_shared<const std::string>(
        RenderEmptyAdvertisement(git::ObjectFormat::kSha1, version));
  } else if (answer = FindAdvertisement(services, *repository, service, version);
             answer == nullptr) {
    auto render = [&](const RepositoryView& view) {
      return RenderAdvertisement(services, *repository, view, service, version);
    };
    Result<RefCache::Answer> rendered =
        co_await ReadRepository(services, *repository, std::move(render));
    if (!rendered && repository->closing().stop_requested() && !services.stopping.load()) {
      co_return false;
    }
    if (!rendered) {
      co_await SendError(exchange, rendered.error());
      co_return true;
    }
    answer = std::move(*rendered);
  }
  const Status sent = co_await exchange.response().Send(std::move(head), *answer);
  static_cast<void>(sent);  // A client that left needs no answer.
  co_return true;
}

Awaitable<void> HandleUploadPack(const Services& services, Exchange& exchange,
                                 RepositoryHandle repository) {
  exchange.body().LimitBytes(services.options.negotiation_bytes_max);
  const git::ProtocolVersion version = git::ParseGitProtocol(exchange.head().Find("git-protocol"));
  if (version == git::ProtocolVersion::kV2) {
    co_await HandleV2(services, exchange, std::move(repository));
  } else {
    co_await HandleV0(services, exchange, std::move(repository), version);
  }
}

}  // namespace quorate::http
