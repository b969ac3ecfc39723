#include "ssh/session.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/percent.h"
#include "base/stale_answer.h"
#include "base/time_span.h"
#include "git/object/object_id.h"
#include "git/pack/pack_end.h"
#include "git/protocol/fetch_conversation.h"
#include "git/protocol/pkt_line.h"
#include "git/protocol/push_request.h"
#include "ssh/command.h"
#include "ssh/refusal.h"
#include "ssh/server_connection.h"

namespace quorate::ssh {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kFlush = "0000";
constexpr std::chrono::seconds kRestartMax(30);  // A restart of the server takes some seconds.

Error ClientGone() {
  return {Code::kCancelled, "the client went away"};
}

Status WriteAll(int output, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(output, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) {
      return ClientGone();
    }
    bytes.remove_prefix(written < 0 ? 0 : static_cast<std::size_t>(written));
  }
  return Ok();
}

// What the client sends.
class Input {
 public:
  explicit Input(int fd) : fd_(fd) {}

  // The next bytes, and none at the end.
  Result<std::string_view> Read() {
    if (!rest_.empty()) {
      return std::exchange(rest_, {});
    }
    for (;;) {
      const ssize_t size = ::read(fd_, buffer_.data(), buffer_.size());
      if (size >= 0) {
        return std::string_view(buffer_.data(), static_cast<std::size_t>(size));
      }
      if (errno != EINTR) {
        return ClientGone();
      }
    }
  }
  // Bytes of the last Read() that belong to what follows.
  void PutBack(std::string_view bytes) { rest_ = bytes; }

  // The next packet as it was sent, or nothing at the end.
  Result<std::string> ReadPacket() {
    std::string packet;
    for (;;) {
      std::string_view left = packet;
      const auto taken = QUORATE_TRY(git::TakePacket(left));
      if (taken) {
        return packet;
      }
      // The length first, so that no byte of the next packet is taken.
      std::size_t wanted = 4 - std::min<std::size_t>(packet.size(), 4);
      if (wanted == 0) {
        wanted = std::stoul(packet.substr(0, 4), nullptr, 16) - packet.size();
      }
      const std::string_view bytes = QUORATE_TRY(Read());
      if (bytes.empty()) {
        return packet.empty() ? Result<std::string>(packet) : ClientGone();
      }
      packet += bytes.substr(0, wanted);
      PutBack(bytes.substr(std::min(wanted, bytes.size())));
    }
  }

 private:
  const int fd_;
  std::array<char, 64 << 10> buffer_{};
  std::string_view rest_;
};

class Session {
 public:
  explicit Session(const SessionOptions& options) : options_(options), input_(options.input) {}

  Status Run();

 private:
  Status Fetch(const std::string& repository);

  Status Archive(const std::string& repository);
  Status Push(const std::string& repository);
  Status SendPack(ServerConnection& server, std::size_t hash_bytes);
  Status AuthenticateLfs(const LfsCommand& command) const;
  Status CreateToken(const std::vector<std::string>& words);

  Status Print(std::string_view bytes) const { return WriteAll(options_.output, bytes); }
  Status CheckRequestSize(std::size_t bytes) const;
  Result<ServerConnection> Begin(std::string_view method, std::string_view target,
                                 const std::string& type, bool body) const;
  // Returns the body of the answer, or the server's refusal.
  Result<std::string> Ask(std::string_view method, std::string_view target,
                          std::string_view body = {}) const;
  Result<std::string> Advertise(const std::string& path, const std::string& service);
  Status Post(const std::string& path, const std::string& body,
              git::FetchConversation& conversation) const;
  // `conversation` is null unless this is a fetch.
  Status PrintAnswer(ServerConnection& server, git::FetchConversation* conversation) const;

  const SessionOptions& options_;
  Input input_;
};

std::string PathOf(const std::string& repository) {
  return "/" + PercentEncode(repository, "/") + ".git/";
}

Status Session::Run() {
  constexpr std::string_view kLfs = "git-lfs-authenticate";
  if (const std::string_view line = options_.command; line.substr(0, line.find(' ')) == kLfs) {
    return AuthenticateLfs(QUORATE_TRY(ParseLfsArguments(line.substr(kLfs.size()))));
  }
  std::vector<std::string> words = QUORATE_TRY(SplitCommand(options_.command));
  if (words.size() == 3 && words[0] == "git") {  // "git upload-pack"
    words = {"git-" + words[1], words[2]};
  }
  if (words.size() == 2 && words[0] == "git-upload-pack") {
    return Fetch(RepositoryIn(words[1]));
  }
  if (words.size() == 2 && words[0] == "git-receive-pack") {
    return Push(RepositoryIn(words[1]));
  }
  if (words.size() == 2 && words[0] == "git-upload-archive") {
    return Archive(RepositoryIn(words[1]));
  }
  if (words.size() >= 2 && words[0] == "token" && words[1] == "create") {
    return CreateToken(words);
  }
  const std::string caller = QUORATE_TRY(Ask("GET", "/api/v1/whoami"));
  const Json json = Json::parse(caller, nullptr, /*allow_exceptions=*/false);
  return Error(
      Code::kInvalidArgument,
      fmt::format("hello {}. This server has no shell. Clone with git, or make a token with: "
                  "token create NAME --expires 90d",
                  json.is_object() ? json.value("user", "") : ""));
}

Status Session::CheckRequestSize(std::size_t bytes) const {
  if (bytes > options_.request_bytes_max) {
    return Error(Code::kResourceExhausted, fmt::format("the fetch request has more than {} bytes",
                                                       options_.request_bytes_max));
  }
  return Ok();
}

Result<ServerConnection> Session::Begin(std::string_view method, std::string_view target,
                                        const std::string& type, bool body) const {
  ServerConnection server = QUORATE_TRY(ServerConnection::Open(options_.socket, kRestartMax));
  Headers headers = {{"Quorate-Ssh-Key", options_.key}, {"User-Agent", "quorate-ssh"}};
  if (!options_.git_protocol.empty()) {
    headers.emplace_back("Git-Protocol", options_.git_protocol);
  }
  if (!type.empty()) {
    headers.emplace_back("Content-Type", type);
  }
  QUORATE_TRY(server.Begin(method, target, headers, body));
  return server;
}

Result<std::string> Session::Ask(std::string_view method, std::string_view target,
                                 std::string_view body) const {
  const std::string type = body.empty() ? "" : "application/json";
  ServerConnection server = QUORATE_TRY(Begin(method, target, type, !body.empty()));
  if (!body.empty()) {
    server.Write(body);
    server.Write("");
  }
  const unsigned status = QUORATE_TRY(server.ReadHead());
  std::string answer = QUORATE_TRY(server.ReadAll());
  if (status / 100 != 2) {
    return RefusalIn(answer);
  }
  if (const auto age = ParseStaleAge(server.FindHeader(kStaleHeader))) {
    QUORATE_TRY(WriteAll(STDERR_FILENO, StaleWarning(*age)));
  }
  return answer;
}

// Prints the references, and returns them. Over HTTP a line with the service comes first.
Result<std::string> Session::Advertise(const std::string& path, const std::string& service) {
  std::string answer = QUORATE_TRY(Ask("GET", path + "info/refs?service=" + service));
  std::string_view left = answer;
  const auto first = QUORATE_TRY(git::TakePacket(left));
  if (first && first->payload.starts_with("# service=") && left.starts_with(kFlush)) {
    answer.erase(0, answer.size() - left.size() + kFlush.size());
  }
  QUORATE_TRY(Print(answer));
  return answer;
}

Status Session::Fetch(const std::string& repository) {
  const std::string path = PathOf(repository);
  const std::string references = QUORATE_TRY(Advertise(path, "git-upload-pack"));
  std::string_view left = references;
  const auto first = QUORATE_TRY(git::TakePacket(left));
  const bool is_v2 = first && git::WithoutNewline(first->payload) == "version 2";
  git::FetchConversation conversation(is_v2, options_.request_bytes_max);
  while (!conversation.ended()) {
    std::string_view bytes = QUORATE_TRY(input_.Read());
    if (bytes.empty()) {
      return conversation.is_between_packets() ? Ok() : ClientGone();
    }
    while (const std::optional<std::string> request = QUORATE_TRY(conversation.Take(bytes))) {
      QUORATE_TRY(Post(path, *request, conversation));
    }
  }
  return Ok();
}

// The client sends its arguments and a flush, and then only reads.
Status Session::Archive(const std::string& repository) {
  std::string request;
  for (std::string packet; packet != kFlush; request += packet) {
    packet = QUORATE_TRY(input_.ReadPacket());
    if (packet.empty()) {
      return ClientGone();
    }
    QUORATE_TRY(CheckRequestSize(request.size() + packet.size()));
  }
  ServerConnection server = QUORATE_TRY(Begin("POST", PathOf(repository) + "git-upload-archive",
                                              "application/x-git-upload-archive-request", true));
  server.Write(request);
  server.Write("");
  return PrintAnswer(server, nullptr);
}

Status Session::Post(const std::string& path, const std::string& body,
                     git::FetchConversation& conversation) const {
  ServerConnection server = QUORATE_TRY(
      Begin("POST", path + "git-upload-pack", "application/x-git-upload-pack-request", true));
  server.Write(body);
  server.Write("");
  return PrintAnswer(server, &conversation);
}

Status Session::PrintAnswer(ServerConnection& server, git::FetchConversation* conversation) const {
  const unsigned status = QUORATE_TRY(server.ReadHead());
  if (status != 200) {
    return RefusalIn(QUORATE_TRY(server.ReadAll()));
  }

  for (;;) {
    std::string_view piece = QUORATE_TRY(server.Read());
    if (piece.empty()) {
      return Ok();
    }
    piece = conversation != nullptr ? QUORATE_TRY(conversation->Pass(piece)) : piece;
    QUORATE_TRY(Print(piece));
  }
}

Status Session::Push(const std::string& repository) {
  const std::string path = PathOf(repository);
  QUORATE_TRY(Advertise(path, "git-receive-pack"));
  std::string commands;
  git::PushRequestParser parser;
  while (!parser.complete()) {
    const std::string_view bytes = QUORATE_TRY(input_.Read());
    if (bytes.empty()) {
      return Ok();  // The client looked at the references, and has nothing to push.
    }
    std::string_view left = bytes;
    QUORATE_TRY(parser.Feed(left));
    commands += bytes.substr(0, bytes.size() - left.size());
    input_.PutBack(left);
  }
  const git::PushRequest& request = parser.request();
  if (request.commands.empty() && !request.refusal) {
    return Ok();
  }
  // The server refuses what the parser refuses, and needs no pack to report the reason.
  const bool sends_pack = request.expects_pack() && !request.refusal;
  // The client may compress its pack for minutes. The server hears of the push when there is something to send.
  if (sends_pack) {
    const std::string_view first = QUORATE_TRY(input_.Read());
    if (first.empty()) {
      return ClientGone();
    }
    input_.PutBack(first);
  }
  ServerConnection server = QUORATE_TRY(
      Begin("POST", path + "git-receive-pack", "application/x-git-receive-pack-request", true));
  if (server.Write(commands) && sends_pack) {
    QUORATE_TRY(SendPack(server, git::RawSize(request.commands.front().new_id.format())));
  }
  server.Write("");
  return PrintAnswer(server, nullptr);
}

// Ends early if the server reads no more, as after a pack that is far too large. Git reads the
// report also when it could not send all of its pack.
Status Session::SendPack(ServerConnection& server, std::size_t hash_bytes) {
  git::PackEnd pack(hash_bytes);
  while (!pack.reached()) {
    const std::string_view bytes = QUORATE_TRY(input_.Read());
    if (bytes.empty()) {
      return ClientGone();  // The server sees an incomplete request, and does nothing.
    }
    const std::size_t size = QUORATE_TRY(pack.Feed(bytes));
    if (!server.Write(bytes.substr(0, size))) {
      break;
    }
  }
  return Ok();
}

Status Session::AuthenticateLfs(const LfsCommand& command) const {
  const std::string target =
      PathOf(RepositoryIn(command.path)) + "info/lfs/authenticate?operation=" + command.operation;
  return Print(QUORATE_TRY(Ask("POST", target)));
}

// The first of ssh, ssh-2, ssh-3 and so on that the listing of a user's tokens lacks.
std::string FreeTokenName(const std::string& listing) {
  const Json json = Json::parse(listing, nullptr, /*allow_exceptions=*/false);
  std::set<Json> taken;
  for (const Json& token : json.is_object() ? json.value("tokens", Json::array()) : Json::array()) {
    taken.insert(token.is_object() ? token.value("name", Json()) : Json());
  }
  std::string name = "ssh";
  for (int number = 2; taken.contains(name); ++number) {
    name = fmt::format("ssh-{}", number);
  }
  return name;
}

// "token create NAME --expires 90d"
Status Session::CreateToken(const std::vector<std::string>& words) {
  Json request = Json::object();
  bool named = false;
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (words[i] == "--expires" && i + 1 < words.size()) {
      const auto now = std::chrono::system_clock::now().time_since_epoch();
      const std::chrono::seconds span = QUORATE_TRY(ParseTimeSpan(words[++i]));
      request["expires_unix"] = now / std::chrono::seconds(1) + span.count();
    } else if ((words[i] == "--level" || words[i] == "--scope") && i + 1 < words.size()) {
      request[words[i].substr(2)] = words[i + 1];
      ++i;
    } else if (words[i].starts_with('-') || std::exchange(named, true)) {
      return Error(Code::kInvalidArgument,
                   "usage: token create [NAME] [--expires 90d] [--level read] [--scope team/]");
    } else {
      request["name"] = words[i];
    }
  }
  const std::string answer = QUORATE_TRY(Ask("GET", "/api/v1/whoami"));
  const Json caller = Json::parse(answer, nullptr, /*allow_exceptions=*/false);
  const std::string user = caller.is_object() ? caller.value("user", "") : "";
  const std::string tokens = "/api/v1/users/" + user + "/tokens";
  if (!named) {
    request["name"] = FreeTokenName(QUORATE_TRY(Ask("GET", tokens)));
  }
  const std::string made = QUORATE_TRY(
      Ask("POST", tokens, request.dump(-1, ' ', false, Json::error_handler_t::replace)));
  const Json token = Json::parse(made, nullptr, /*allow_exceptions=*/false);
  return Print((token.is_object() ? token.value("token", "") : "") + "\n");
}

}  // namespace

Status RunSession(const SessionOptions& options) {
  return Session(options).Run();
}

}  // namespace quorate::ssh
