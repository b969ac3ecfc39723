#include "gitlab/lfs_filter.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/percent.h"
#include "git/protocol/pkt_line.h"
#include "gitlab/rails_route.h"
#include "http_client/authorities.h"
#include "query/files/blob.h"

namespace quorate::gitlab {
namespace {

constexpr const char* kUrlVariable = "QUORATE_GITLAB_URL";
constexpr const char* kSecretVariable = "QUORATE_GITLAB_SECRET";
constexpr const char* kProjectVariable = "QUORATE_GITLAB_REPOSITORY";

std::string Variable(const char* name) {
  const char* const value =
      std::getenv(name);  // NOLINT(concurrency-mt-unsafe): the filter has one thread.
  return value == nullptr ? "" : value;
}

// The long-running filter of gitattributes(5), on standard input and output. It keeps its connection to GitLab.
class LfsFilter {
 public:
  Status Run() {
    QUORATE_TRY(ReadSection());  // Git's greeting.
    QUORATE_TRY(WriteSection({"git-filter-server\n", "version=2\n"}));
    QUORATE_TRY(ReadSection());  // Its capabilities.
    QUORATE_TRY(WriteSection({"capability=smudge\n"}));
    while (QUORATE_TRY(ReadSection()).has_value()) {  // The command and the path.
      QUORATE_TRY(FilterFile());
    }
    return Ok();
  }

 private:
  static Error GitHasGone() { return {Code::kUnavailable, "git has gone"}; }

  // Git reads no answer before it has sent the whole blob, which it also holds in memory.
  Status FilterFile() {
    const std::optional<std::string> blob = QUORATE_TRY(ReadSection());
    if (!blob) {
      return GitHasGone();
    }
    const std::optional<query::LfsPointer> pointer =
        blob->size() < 1024 ? query::ParseLfsPointer(*blob) : std::nullopt;
    QUORATE_TRY(WriteSection({"status=success\n"}));
    if (!pointer || !QUORATE_TRY(Download(pointer->digest))) {
      QUORATE_TRY(WritePackets(*blob));
    }
    QUORATE_TRY(WriteSection({}));
    return WriteSection({});  // The status stays. Without this section, Git fails.
  }

  // Returns false if GitLab lacks the file.
  Result<bool> Download(std::string_view digest) {
    constexpr int kNotFound = 404;
    RailsRoute route = QUORATE_TRY(RouteTo({.url = Variable(kUrlVariable)}));
    if (!client_) {
      route.client.idle_timeout =
          std::chrono::duration_cast<std::chrono::seconds>(std::exchange(route.client.timeout, {}));
      client_.emplace(route.client);
    }
    const std::string project = PercentEncode(Variable(kProjectVariable));
    const auto now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1);
    const http_client::Response response = QUORATE_TRY(client_->Send(
        {.url = fmt::format("{}lfs?oid={}&gl_repository={}", route.base, digest, project),
         .headers = {SignatureHeader(Variable(kSecretVariable), now)},
         .sink = WritePackets}));
    if (!response.ok() && response.status != kNotFound) {
      return Error(Code::kUnavailable,
                   fmt::format("the internal API has answered with status {}", response.status));
    }
    return response.ok();
  }

  // The payloads up to the next flush. Nothing: the input has ended.
  Result<std::optional<std::string>> ReadSection() {
    std::string section;
    while (!unread_.empty() || Refill()) {
      const std::optional<git::Packet> packet = QUORATE_TRY(decoder_.Next(unread_));
      if (packet && packet->kind == git::Packet::Kind::kFlush) {
        return std::optional(std::move(section));
      }
      section += packet ? packet->payload : "";
    }
    return std::optional<std::string>();
  }

  bool Refill() {
    const ssize_t size = ::read(STDIN_FILENO, buffer_.data(), buffer_.size());
    unread_ = {buffer_.data(), size > 0 ? static_cast<std::size_t>(size) : 0};
    return size > 0;
  }

  static Status Output(std::string_view bytes) {
    return std::fwrite(bytes.data(), 1, bytes.size(), stdout) == bytes.size() &&
                   std::fflush(stdout) == 0
               ? Ok()
               : GitHasGone();
  }

  static Status WritePackets(std::string_view bytes) {
    for (std::size_t at = 0; at < bytes.size(); at += git::kPktPayloadBytesMax) {
      std::string packet;
      git::AppendPacket(packet, bytes.substr(at, git::kPktPayloadBytesMax));
      QUORATE_TRY(Output(packet));
    }
    return Ok();
  }

  static Status WriteSection(std::initializer_list<std::string_view> lines) {
    std::string section;
    for (const std::string_view line : lines) {
      git::AppendPacket(section, line);
    }
    git::AppendFlush(section);
    return Output(section);
  }

  std::array<char, git::kPktLineBytesMax> buffer_{};
  std::string_view unread_;
  git::PktLineDecoder decoder_;
  std::optional<http_client::HttpClient> client_;
};

}  // namespace

// The server's own file may have been replaced by an upgrade.
void UseLfsFilter(const RailsOptions& rails, std::string_view gl_repository,
                  query::ArchiveOptions& archive) {
  archive.lfs_filter = fmt::format("/proc/{}/exe {}", getpid(), kLfsFilterArgument);
  archive.filter_environment = http_client::Authorities::OfProcess().AsVariables();
  archive.filter_environment.insert(archive.filter_environment.end(),
                                    {fmt::format("{}={}", kUrlVariable, rails.url),
                                     fmt::format("{}={}", kSecretVariable, rails.secret),
                                     fmt::format("{}={}", kProjectVariable, gl_repository)});
}

int RunLfsFilter() {
  const Status filtered = LfsFilter().Run();
  if (!filtered) {
    fmt::print(stderr, "fatal: a file of Git LFS cannot be loaded from GitLab: {}\n",
               filtered.error().message());
  }
  return filtered ? 0 : 1;
}

}  // namespace quorate::gitlab
