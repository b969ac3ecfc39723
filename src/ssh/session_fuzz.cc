// The input is a session: a line with the command, one with GIT_PROTOCOL, and what the client
// sends. The session does the same wherever these bytes are cut, its targets need no escaping, and
// it relays a push unchanged. A ServerConnection without a socket replaces the real one.
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/testing/pieces.h"
#include "git/pack/pack_end.h"
#include "git/protocol/pkt_line.h"
#include "ssh/command.h"
#include "ssh/server_connection.h"
#include "ssh/session.h"

namespace quorate::ssh {
namespace {

constexpr std::size_t kInputBytesMax = 60'000;  // With kPiecesMax, what a socket holds.
constexpr std::size_t kPiecesMax = 64;

struct Request {
  std::string target;
  std::string body{};

  friend bool operator==(const Request&, const Request&) = default;
};

struct Transcript {
  std::vector<Request> requests;  // Only complete ones: the server ignores the others.
  std::string printed;
  std::string error;

  friend bool operator==(const Transcript&, const Transcript&) = default;
};

Transcript transcript;  // Of the session that runs.

// The name of the repository chooses the object format, or a refusal.
std::string AnswerTo(std::string_view target, const Headers& headers) {
  if (target.starts_with("/api/")) {
    return R"({"user":"ann","token":"secret"})";
  }
  if (target.starts_with("/no")) {
    return R"({"error":{"message":"forbidden"}})";
  }
  if (!target.contains('?')) {
    return "000cshallow\n00000008NAK\n";
  }
  std::string answer = "000e# service=0000";
  const bool stateless =
      std::ranges::any_of(headers, [](const auto& header) { return header.second == "version=2"; });
  const std::string format = target.starts_with("/256") ? "sha256" : "sha1";
  git::AppendPacket(answer, stateless ? "version 2\n" : '\0' + ("object-format=" + format));
  git::AppendFlush(answer);
  return answer;
}

}  // namespace

struct ServerConnection::Impl {
  Request request;
  bool complete = false;
  std::string answer;
  std::string_view unread;
};

ServerConnection::ServerConnection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}
ServerConnection::ServerConnection(ServerConnection&&) noexcept = default;
ServerConnection& ServerConnection::operator=(ServerConnection&&) noexcept = default;
ServerConnection::~ServerConnection() = default;

Result<ServerConnection> ServerConnection::Open(const std::string& /*socket*/,
                                                std::chrono::milliseconds /*timeout*/) {
  return ServerConnection(std::make_unique<Impl>());
}

Status ServerConnection::Begin(std::string_view /*method*/, std::string_view target,
                               const Headers& headers, bool body) {
  // The server trusts the headers on this socket, so a name must not end the request line.
  QUORATE_CHECK(std::ranges::all_of(target, [](char c) { return c > ' ' && c <= '~'; }));
  QUORATE_CHECK(target.starts_with('/') && std::ranges::count(target, '?') <= (body ? 0 : 1));
  impl_->request.target = target;
  impl_->complete = !body;
  impl_->answer = AnswerTo(target, headers);
  impl_->unread = impl_->answer;
  return Ok();
}

bool ServerConnection::Write(std::string_view piece) {
  QUORATE_CHECK(!impl_->complete);
  impl_->complete = piece.empty();
  if (!impl_->request.target.starts_with("/api/")) {  // The expiry of a token follows the clock.
    impl_->request.body += piece;
  }
  return true;
}

Result<unsigned> ServerConnection::ReadHead() {
  QUORATE_CHECK(impl_->complete);  // Or both sides would wait.
  transcript.requests.push_back(impl_->request);
  return impl_->request.target.starts_with("/no") ? 403U : 200U;
}

std::string ServerConnection::FindHeader(std::string_view /*name*/) const {
  QUORATE_CHECK(impl_->complete);
  return "";
}

Result<std::string_view> ServerConnection::Read() {
  const std::string_view piece = impl_->unread.substr(0, 9);
  impl_->unread.remove_prefix(piece.size());
  return piece;
}

Result<std::string> ServerConnection::ReadAll() {
  return std::string(std::exchange(impl_->unread, {}));
}

namespace {

// Each read of the returned socket gives one piece.
int ClientThatSends(std::string_view bytes, std::size_t piece_size) {
  int ends[2];
  QUORATE_CHECK(::socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0);
  for (const std::string& piece : PiecesOf(bytes, piece_size)) {
    QUORATE_CHECK(::send(ends[1], piece.data(), piece.size(), MSG_DONTWAIT) == std::ssize(piece));
  }
  ::close(ends[1]);
  return ends[0];
}

Transcript Play(SessionOptions options, std::string_view bytes, std::size_t piece_size) {
  options.input = ClientThatSends(bytes, piece_size);
  options.output = ::memfd_create("output", 0);
  if (const Status done = RunSession(options); !done) {
    transcript.error = done.error().message();
  }
  std::string& printed = transcript.printed;
  printed.resize(static_cast<std::size_t>(::lseek(options.output, 0, SEEK_END)));
  QUORATE_CHECK(::pread(options.output, printed.data(), printed.size(), 0) == std::ssize(printed));
  ::close(options.input);
  ::close(options.output);
  return std::exchange(transcript, {});
}

void CheckSession(const SessionOptions& options, std::string_view bytes) {
  const Transcript whole = Play(options, bytes, bytes.size());
  QUORATE_CHECK(Play(options, bytes, 1 + bytes.size() / kPiecesMax) == whole);
  for (const Request& request : whole.requests) {
    if (request.target.ends_with("/git-receive-pack")) {
      QUORATE_CHECK(bytes.starts_with(request.body));
    }
    if (request.target.ends_with("/git-upload-pack")) {
      QUORATE_CHECK(request.body.size() <= options.request_bytes_max + 4);  // With a last flush.
    }
  }
}

// Words that are quoted as Git quotes a path split into the same words.
void CheckCommand(std::string_view command) {
  const Result<std::vector<std::string>> words = SplitCommand(command);
  if (!words) {
    return;
  }
  std::string quoted;
  for (const std::string& word : *words) {
    quoted += " '";
    for (const char c : word) {
      quoted += c == '\'' ? "'\\''" : std::string(1, c);
    }
    quoted += "'";
  }
  QUORATE_CHECK(SplitCommand(quoted).value() == *words);
}

std::optional<std::size_t> EndOfPack(std::string_view bytes, std::size_t piece_size) {
  quorate::git::PackEnd pack(20);
  std::size_t size = 0;
  for (const std::string& piece : PiecesOf(bytes, piece_size)) {
    const Result<std::size_t> used = pack.Feed(piece);
    if (!used) {
      return std::nullopt;
    }
    QUORATE_CHECK(*used == piece.size() || pack.reached());
    size += *used;
  }
  return pack.reached() ? std::optional(size) : std::nullopt;
}

void CheckPack(std::string_view bytes) {
  const std::optional<std::size_t> end = EndOfPack(bytes, bytes.size());
  QUORATE_CHECK(EndOfPack(bytes, 1) == end);
  QUORATE_CHECK(!end || !EndOfPack(bytes.substr(0, *end - 1), bytes.size()));
}

void Check(std::string_view input) {
  SessionOptions options;
  options.command = TakeUntil(input, '\n');
  options.git_protocol = TakeUntil(input, '\n');
  options.request_bytes_max = 1000;
  const std::string_view bytes = input.substr(0, kInputBytesMax);
  CheckCommand(options.command);
  CheckSession(options, bytes);
  CheckPack(bytes.substr(std::min(bytes.find("PACK"), bytes.size())));
}

}  // namespace
}  // namespace quorate::ssh

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  quorate::ssh::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
