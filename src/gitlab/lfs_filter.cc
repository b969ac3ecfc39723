#include "gitlab/lfs_filter.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/authorities.h"
#include "base/percent.h"
#include "gitlab/rails_route.h"
#include "query/blob.h"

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

Status Output(std::string_view bytes) {
  return std::fwrite(bytes.data(), 1, bytes.size(), stdout) == bytes.size()
             ? Ok()
             : Error(Code::kUnavailable, "git has gone");
}

// Returns false if GitLab lacks the file.
Result<bool> Download(std::string_view digest) {
  constexpr int kNotFound = 404;
  RailsRoute route = QUORATE_TRY(RouteTo({.url = Variable(kUrlVariable)}));
  route.client.idle_timeout =
      std::chrono::duration_cast<std::chrono::seconds>(std::exchange(route.client.timeout, {}));
  const std::string project = PercentEncode(Variable(kProjectVariable));
  const auto now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1);
  const http_client::Response response = QUORATE_TRY(
      http_client::HttpClient(route.client)
          .Send({.url = fmt::format("{}lfs?oid={}&gl_repository={}", route.base, digest, project),
                 .headers = {SignatureHeader(Variable(kSecretVariable), now)},
                 .sink = Output}));
  if (!response.ok() && response.status != kNotFound) {
    return Error(Code::kUnavailable,
                 fmt::format("the internal API has answered with status {}", response.status));
  }
  return response.ok();
}

Status Filter() {
  std::string piece(1 << 16, '\0');
  const auto read = [&piece] {
    return std::string_view(piece.data(), std::fread(piece.data(), 1, piece.size(), stdin));
  };
  std::string_view bytes = read();
  const std::optional<query::LfsPointer> pointer =
      bytes.size() < 1024 ? query::ParseLfsPointer(bytes) : std::nullopt;
  if (pointer && QUORATE_TRY(Download(pointer->digest))) {
    return Ok();
  }
  for (; !bytes.empty(); bytes = read()) {
    QUORATE_TRY(Output(bytes));
  }
  return Ok();
}

}  // namespace

// The server's own file may have been replaced by an upgrade.
void UseLfsFilter(const RailsOptions& rails, std::string_view gl_repository,
                  query::ArchiveOptions& archive) {
  archive.lfs_filter = fmt::format("/proc/{}/exe {}", getpid(), kLfsFilterArgument);
  archive.filter_environment = Authorities::OfProcess().AsVariables();
  archive.filter_environment.insert(archive.filter_environment.end(),
                                    {fmt::format("{}={}", kUrlVariable, rails.url),
                                     fmt::format("{}={}", kSecretVariable, rails.secret),
                                     fmt::format("{}={}", kProjectVariable, gl_repository)});
}

int RunLfsFilter() {
  const Status filtered = Filter();
  if (!filtered) {
    fmt::print(stderr, "fatal: a file of Git LFS cannot be loaded from GitLab: {}\n",
               filtered.error().message());
  }
  return filtered && std::fflush(stdout) == 0 ? 0 : 1;
}

}  // namespace quorate::gitlab
