#include "service/fetch/fetch_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "git/complaints.h"
#include "git/protocol/fetch_request.h"
#include "git/protocol/pkt_line.h"
#include "net/side_tasks.h"
#include "service/admission/admission.h"
#include "service/authorize.h"
#include "service/fetch/fetch_guard.h"
#include "service/fetch/in_process_fetch.h"
#include "service/fetch/pack_cache.h"
#include "service/fetch/ref_answers.h"
#include "service/fetch/shared_fetch.h"
#include "service/fetch/upload_pack_process.h"
#include "service/one_barrier.h"
#include "service/service_child.h"

namespace quorate::service {
namespace {

// A request up to this size is read whole before a process is started for it, so that a slow client
// does not occupy one.
constexpr std::size_t kGatherBytesMax = 256 << 10;
// Of a request in which each object must be looked at. Git's clients send much less.
constexpr std::size_t kGuardedBytesMax = 64 << 20;
// The output of a process is kept up to this size, in case the process fails. The longest packet
// fits.
constexpr std::size_t kSaidBytesMax = 64 << 10;

// Ends the answer. A client that left needs none.
Awaitable<Status> SendLast(Channel& channel, std::string_view bytes) {
  const Status sent = co_await channel.Finish(bytes);
  static_cast<void>(sent);
  co_return Ok();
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

// One request of a fetch. The caches answer `ls-refs`. Most fetches are answered in process, and the
// others by `git upload-pack`, whose output equal requests share.
class FetchSession {
 public:
  FetchSession(const Services& services, RepositoryHandle repository, git::ProtocolVersion version,
               Channel& channel, FetchNotes& notes)
      : services_(services),
        repository_(std::make_shared<OneBarrierRepository>(std::move(repository),
                                                           channel.client().times())),
        version_(version),
        channel_(channel),
        notes_(notes) {}

  Awaitable<Status> Run() { return version_ == git::ProtocolVersion::kV2 ? RunV2() : RunV0(); }

 private:
  Awaitable<Status> SendErrorPacket(std::string message);
  Awaitable<Status> RefuseRequest(Error error);
  Awaitable<Status> RunV0();
  Awaitable<Status> RunV2();
  Awaitable<Status> ListRefs(std::string rest, bool has_arguments);
  Awaitable<Status> SendObjects(std::optional<std::size_t> arguments);
  Awaitable<Status> Gather(std::size_t bytes_max);
  Awaitable<Status> GatherLong();
  Awaitable<Result<std::string>> AskGuard();
  std::optional<git::FetchArguments> ParseWholeFetch(std::optional<std::size_t> arguments) const;
  Awaitable<Result<UploadPackProcess::View>> FindView();
  Awaitable<std::optional<Status>> RunShared();
  Awaitable<bool> StreamShared(PackSpool::Reader& reader);
  Awaitable<Status> RunProcess();
  Awaitable<void> Feed(ServiceChild& child);
  Awaitable<void> StreamOutput(UploadPackProcess& process);
  Awaitable<bool> Send(std::string_view output);
  Awaitable<Status> Conclude(int status);
  void RememberOutput(std::string_view piece);
  Awaitable<Status> SendFailure(int status);
  void LogFailure(int status);

  const Services& services_;
  const RepositoryHandle repository_;
  const git::ProtocolVersion version_;
  Channel& channel_;
  FetchNotes& notes_;

  std::optional<FetchPermit> permit_;  // Of a long request.
  std::string begin_;                  // Read from the client, not yet written to the process.
  bool body_ended_ = false;
  bool is_whole_fetch_ = false;  // begin_ is a complete request for objects.
  UploadPackProcess::View view_;
  std::string errors_;  // The stderr of the process.
  std::unique_ptr<net::GoneWatch> watch_;
  std::optional<Error> cut_;   // Set if the client left, or its request broke off or is too long.
  bool output_ended_ = false;  // The process needs no more input.
  // The output of the process; nothing after it exceeded kSaidBytesMax.
  std::optional<std::string> said_{std::in_place};
};

Awaitable<Status> FetchSession::SendErrorPacket(std::string message) {
  notes_.refused = true;
  std::string packet;
  git::AppendErrorPacket(packet, message);
  co_return co_await SendLast(channel_, packet);
}

// Sends the error of a malformed request as an ERR packet, because Git shows that to its user.
// Returns other errors of a parser.
Awaitable<Status> FetchSession::RefuseRequest(Error error) {
  if (error.code() != Code::kInvalidArgument) {
    co_return RequestFault(std::move(error));
  }
  co_return co_await SendErrorPacket(error.message());
}

Awaitable<Status> FetchSession::RunV0() {
  git::UploadRequestProbe probe(repository_->format());
  while (!body_ended_ && probe.kind() == git::UploadRequestProbe::Kind::kNeedsMore) {
    Status gathered = co_await Gather(begin_.size() + 1);
    if (!gathered) {
      co_return gathered;
    }
    if (Status looked = probe.Inspect(begin_); !looked) {
      co_return co_await RefuseRequest(std::move(looked).error());
    }
  }
  notes_.session = probe.session_id();
  if (probe.kind() == git::UploadRequestProbe::Kind::kNeedsMore) {
    co_return RequestFault(
        Error(Code::kInvalidArgument, "the request ends within its first packet"));
  }
  if (probe.kind() == git::UploadRequestProbe::Kind::kFlushOnly) {
    co_return co_await SendLast(channel_, "");
  }
  co_return co_await SendObjects(std::nullopt);
}

Awaitable<Status> FetchSession::RunV2() {
  git::V2RequestParser parser(repository_->format());
  std::string rest;
  while (!parser.complete() && !body_ended_) {
    Result<std::string_view> piece = co_await channel_.Read();
    if (!piece) {
      co_return std::move(piece).error();
    }
    std::string_view left = *piece;
    body_ended_ = left.empty();
    if (Status fed = body_ended_ ? parser.Finish() : parser.Feed(left); !fed) {
      co_return co_await RefuseRequest(std::move(fed).error());
    }
    rest = left;
  }
  const git::V2RequestHead& head = parser.head();
  notes_.session = head.session_id;
  if (head.command == git::V2Command::kNone) {
    co_return co_await SendLast(channel_, "");
  }
  if (head.command == git::V2Command::kLsRefs) {
    co_return co_await ListRefs(std::move(rest), head.has_arguments);
  }
  begin_ = parser.bytes() + rest;
  std::optional<std::size_t> arguments;
  if (head.command == git::V2Command::kFetch && head.has_arguments) {
    arguments = parser.bytes().size();
  }
  co_return co_await SendObjects(arguments);
}

Awaitable<Status> FetchSession::ListRefs(std::string rest, bool has_arguments) {
  git::LsRefsParser parser;
  std::string_view left = rest;
  Status fed = has_arguments ? parser.Feed(left) : Ok();
  while (fed && has_arguments && !parser.complete()) {
    Result<std::string_view> piece = co_await channel_.Read();
    if (!piece) {
      co_return std::move(piece).error();
    }
    std::string_view more = *piece;
    fed = more.empty() ? parser.Finish() : parser.Feed(more);
  }
  if (!fed) {
    co_return co_await RefuseRequest(std::move(fed).error());
  }
  Result<ListingReader> answer = co_await ReadLsRefs(services_, *repository_, parser.request());
  if (!answer) {
    co_return std::move(answer).error();
  }
  std::string_view piece = answer->Next();
  for (; !answer->done(); piece = answer->Next()) {
    const Status sent = co_await channel_.Write(piece);
    if (!sent) {
      co_return RequestFault(sent.error());
    }
  }
  co_return co_await SendLast(channel_, piece);
}

// Returns why the request must be refused; empty: it is allowed.
Awaitable<Result<std::string>> FetchSession::AskGuard() {
  Status gathered = co_await Gather(kGuardedBytesMax);
  if (!gathered) {
    co_return std::move(gathered).error();
  }
  if (!body_ended_) {
    co_return fmt::format("upload-pack: the request is too long: the limit is {} bytes",
                          kGuardedBytesMax);
  }
  const Result<std::optional<git::ObjectId>> refused =
      co_await FindRefusedWant(services_, *repository_, begin_);
  if (!refused) {
    co_return refused.error();
  }
  co_return *refused ? "upload-pack: not our ref " + (*refused)->ToHex() : std::string();
}

Awaitable<Status> FetchSession::Gather(std::size_t bytes_max) {
  while (!body_ended_ && begin_.size() < bytes_max) {
    Result<std::string_view> piece = co_await channel_.Read();
    if (!piece) {
      co_return std::move(piece).error();
    }
    body_ended_ = piece->empty();
    begin_ += *piece;
  }
  co_return Ok();
}

// A clone wants each branch, and a partial clone may want any number of files. One permit covers the
// request and its answer, because requests that hold one and wait for another could block each other.
Awaitable<Status> FetchSession::GatherLong() {
  constexpr std::uint64_t kLongFetchBytes = 256 << 20;
  const std::uint64_t bytes = std::min(services_.admission.reserved_bytes(), kLongFetchBytes);
  Result<Admission::Grant> grant =
      co_await services_.admission.Admit(WorkClass::kFetchStream, channel_.client(), {}, bytes);
  if (!grant) {
    co_return std::move(grant).error();
  }
  Status gathered = co_await Gather(bytes / 16);
  const std::uint64_t taken = std::min<std::uint64_t>(3 * begin_.size(), bytes);
  permit_.emplace(
      FetchPermit{.grant = *std::move(grant), .plan_bytes = bytes - taken, .request_bytes = taken});
  co_return gathered;
}

// `arguments` is the offset in `begin_` at which the arguments of a v2 fetch begin; nothing for other
// requests.
Awaitable<Status> FetchSession::SendObjects(std::optional<std::size_t> arguments) {
  const bool is_fetch = arguments.has_value() || version_ != git::ProtocolVersion::kV2;
  Status gathered = co_await Gather(kGatherBytesMax);
  if (gathered && is_fetch && !body_ended_ && services_.options.in_process_fetch_objects_max > 0) {
    gathered = co_await GatherLong();
  }
  if (!gathered) {
    co_return gathered;
  }
  if (NeedsGuard(*repository_)) {
    Result<std::string> refusal = co_await AskGuard();
    if (!refusal) {
      co_return std::move(refusal).error();
    }
    if (!refusal->empty()) {
      co_return co_await SendErrorPacket(*std::move(refusal));
    }
  }
  is_whole_fetch_ = body_ended_ && is_fetch;
  if (const std::optional<git::FetchArguments> parsed = ParseWholeFetch(arguments)) {
    std::optional<Status> answered = co_await AnswerInProcess(
        services_, *repository_, *parsed, channel_, permit_ ? &*permit_ : nullptr);
    if (answered) {
      notes_.answered_by = channel_.started() ? "memory" : "";
      co_return *std::move(answered);
    }
  }
  MaskRemovedCommits(*repository_, begin_);
  if (permit_) {
    permit_->grant.memory
        .reset();  // The process needs it. The place bounds the long requests that wait.
  } else if (is_whole_fetch_ && services_.packs.is_on()) {
    std::optional<Status> shared = co_await RunShared();
    if (shared) {
      co_return *std::move(shared);
    }
  }
  notes_.answered_by = "process";
  services_.metrics.fetches_by_process.Add();
  co_return co_await RunProcess();
}

std::optional<git::FetchArguments> FetchSession::ParseWholeFetch(
    std::optional<std::size_t> arguments) const {
  if (!is_whole_fetch_) {
    return std::nullopt;
  }
  return arguments ? git::ParseFetchArguments(repository_->format(),
                                              std::string_view(begin_).substr(*arguments))
                   : git::ParseV0Fetch(repository_->format(), begin_);
}

Awaitable<Result<UploadPackProcess::View>> FetchSession::FindView() {
  return UploadPackProcess::FindView(
      services_, *repository_,
      is_whole_fetch_ ? std::optional<std::string_view>(begin_) : std::nullopt);
}

// Answers from the pack cache. Returns nothing if nothing was sent, and a process must answer.
Awaitable<std::optional<Status>> FetchSession::RunShared() {
  const std::optional<std::string> key = SharedFetchKey(version_, begin_);
  if (!key) {
    co_return std::nullopt;
  }
  Result<UploadPackProcess::View> view = co_await FindView();
  if (!view) {
    co_return Status(view.error());
  }
  view_ = std::move(*view);
  // A removal of objects changes no reference, and so not the view.
  const std::string removal = std::to_string(repository_->objects().newest_drop().value);
  PackCache::Place place =
      services_.packs.Join(view_->path() + " " + removal + " " + *key, channel_.client());
  const bool is_new = place.to_fill != nullptr;
  if (is_new) {
    place.to_fill->client().set_origin(channel_.client().origin());
    SharedFetch fetch{
        .repository = repository_, .view = view_, .version = version_, .body = begin_};
    co_await StartSharedFetch(services_, std::move(fetch), std::move(place.to_fill));
  }
  if (!co_await StreamShared(*place.reader)) {
    co_return std::nullopt;
  }
  notes_.answered_by = is_new ? "process" : "cache";
  (is_new ? services_.metrics.fetches_by_process : services_.metrics.fetches_by_cache).Add();
  PackSpool::End end;
  if (!cut_) {
    end = place.reader->end();
  }
  place.reader = nullptr;
  if (end.refusal) {
    co_return Status(*end.refusal);
  }
  errors_ = std::move(end.errors);
  co_return co_await Conclude(end.status);
}

// Returns false if the file of the answer cannot be read and nothing was sent.
Awaitable<bool> FetchSession::StreamShared(PackSpool::Reader& reader) {
  watch_ = channel_.WatchGone([&reader] { reader.Cancel(); });
  for (;;) {
    const Result<PackSpool::Piece> piece = co_await reader.Next();
    if (!piece && piece.error().code() != Code::kCancelled && !channel_.started()) {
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
Awaitable<bool> FetchSession::Send(std::string_view output) {
  RememberOutput(output);
  const Status sent = co_await channel_.Write(output);
  if (!sent) {
    cut_ = sent.error();
  }
  co_return sent.has_value();
}

Awaitable<Status> FetchSession::RunProcess() {
  // A client that leaves while it waits for a permit also leaves the queue. Its departure is
  // visible only if it has nothing more to send.
  auto acquire = body_ended_
                     ? services_.admission.AdmitFor(WorkClass::kFetchProcess, channel_)
                     : services_.admission.Admit(WorkClass::kFetchProcess, channel_.client(), {});
  Result<Admission::Grant> permit = co_await std::move(acquire);
  if (!permit) {
    co_return permit.error();
  }
  permit_.reset();
  Result<UploadPackProcess::View> view = co_await FindView();
  if (!view) {
    co_return view.error();
  }
  view_ = std::move(*view);
  Result<std::unique_ptr<UploadPackProcess>> started = co_await UploadPackProcess::Start(
      services_, repository_, view_, version_, permit->limits, channel_.client());
  if (!started) {
    co_return started.error();
  }

  // Three coroutines serve stdin, stdout and stderr at the same time. The process could block on a
  // pipe that is not served.
  ServiceChild& process = (*started)->child();
  net::SideTasks others(co_await asio::this_coro::executor);
  others.Start([this, &process] { return Feed(process); });
  others.Start(
      [this, &process]() -> Awaitable<void> { errors_ = co_await process.CollectErrors(); });
  co_await StreamOutput(**started);
  co_await others.Join();
  const int status = co_await (*started)->Wait(errors_);
  co_return co_await Conclude(status);
}

Awaitable<void> FetchSession::Feed(ServiceChild& child) {
  Status fed = co_await child.WriteInput(begin_);
  begin_ = {};
  while (fed && !body_ended_) {
    Result<std::string_view> piece = co_await channel_.Read();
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
    watch_ = channel_.WatchGone([this, &child] {
      cut_ = ClientGone();
      child.Kill();
    });
  }
}

Awaitable<void> FetchSession::StreamOutput(UploadPackProcess& process) {
  for (;;) {
    const std::string_view piece = co_await process.ReadOutput();
    if (piece.empty()) {
      break;
    }
    if (!co_await Send(piece)) {
      process.child().Kill();
      break;
    }
  }
  output_ended_ = true;
  watch_.reset();
  if (!body_ended_) {
    channel_.StopReading();  // Feed() may wait for input that the process does not need.
  }
}

void FetchSession::RememberOutput(std::string_view piece) {
  if (said_.has_value() && said_->size() + piece.size() <= kSaidBytesMax) {
    *said_ += piece;
  } else {
    said_.reset();
  }
}

// `status` is how the process ended, whose output was sent.
Awaitable<Status> FetchSession::Conclude(int status) {
  if (cut_.has_value()) {
    co_return RequestFault(*cut_);
  }
  if (status != 0) {
    notes_.refused = true;
    LogFailure(status);
    co_return co_await SendFailure(status);
  }
  co_return co_await SendLast(channel_, "");
}

// `git upload-pack` refuses most malformed requests without a message to the client. This sends its
// reason in an ERR packet, which Git shows.
Awaitable<Status> FetchSession::SendFailure(int status) {
  const bool killed = status > 128;
  const bool may_tell = said_.has_value() && MayTellError(*said_);
  if (killed && (!channel_.started() || !may_tell)) {
    co_return Error(Code::kUnavailable, "git upload-pack was killed");
  }
  if (!may_tell) {
    co_return co_await SendLast(channel_, "");
  }
  const std::string cause = Printable(git::CauseOfFailedUpload(errors_));
  // A reason that contains paths of the server belongs in the log only.
  const bool unfit = killed || cause.empty() || cause.contains(view_->path()) ||
                     cause.contains(repository_->objects().objects_directory());
  std::string message = "upload-pack: " + (unfit ? "failed on the server" : cause);
  co_return co_await SendErrorPacket(std::move(message));
}

void FetchSession::LogFailure(int status) {
  const std::string errors = Printable(errors_, 500);
  services_.deps.logger.Warn("git upload-pack failed",
                             {{"repository", std::string_view(repository_->name())},
                              {"status", static_cast<std::uint64_t>(status)},
                              {"stderr", std::string_view(errors)}});
}

}  // namespace

Awaitable<Result<ListingReader>> Advertise(const Services& services, const RequestContext& context,
                                           std::string_view name,
                                           const RepositoryHandle& repository,
                                           git::Service git_service, git::ProtocolVersion version,
                                           bool may_compress) {
  const bool pushes = git_service == git::Service::kReceivePack;
  const Action action = repository == nullptr ? Action::kCreate
                        : pushes              ? Action::kPush
                                              : Action::kRead;
  if (Status allowed = Authorize(services.deps.node.access(), context, action,
                                 repository == nullptr ? name : repository->name());
      !allowed) {
    co_return std::move(allowed).error();
  }
  if (pushes && version == git::ProtocolVersion::kV2) {
    version = git::ProtocolVersion::kV0;  // Protocol v2 has no push.
  }
  if (repository == nullptr) {
    co_return ListingReader(RefListing::Of(RenderEmptyAdvertisement(version)),
                            /*gzip=*/false);
  }
  co_return co_await ReadAdvertisement(services, *repository, git_service, version, may_compress);
}

Awaitable<Status> RunFetch(const Services& services, const RequestContext& context,
                           RepositoryHandle repository, git::ProtocolVersion version,
                           Channel& channel, FetchNotes& notes) {
  if (Status allowed =
          Authorize(services.deps.node.access(), context, Action::kRead, repository->name());
      !allowed) {
    co_return allowed;
  }
  FetchSession session(services, std::move(repository), version, channel, notes);
  co_return co_await session.Run();
}

}  // namespace quorate::service
