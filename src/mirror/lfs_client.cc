#include "mirror/lfs_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/shell_word.h"
#include "git/complaints.h"
#include "git/object/source_faults.h"
#include "http_client/cut_answer.h"
#include "http_client/url.h"
#include "mirror/definition.h"

namespace quorate::mirror {
namespace {

std::string OriginOf(const std::string& url) {
  const Result<HostPort> endpoint = http_client::EndpointOf(url);
  return endpoint ? url.substr(0, url.find('/')) + JoinHostPort(endpoint->host, endpoint->port)
                  : "";
}

// Adds those whose names `headers` lacks. All names are in lower case.
void AddMissingHeaders(const std::vector<std::string>& more, std::vector<std::string>& headers) {
  for (const std::string& header : more) {
    const std::string name = header.substr(0, header.find(':') + 1);
    if (std::ranges::none_of(headers,
                             [&name](const std::string& one) { return one.starts_with(name); })) {
      headers.push_back(header);
    }
  }
}

Error RefusalOf(const http_client::Response& response, const HostPort& endpoint) {
  const std::string message =
      response.status / 100 == 3 ? "a mirror follows no redirect" : LfsMessageOf(response.body);
  const bool may_pass = response.status >= 500 || response.status == 408 || response.status == 429;
  return {git::JudgeLfsBatch(response.status) == git::LfsFault::kNoApi ? Code::kNotFound
          : may_pass                                                   ? Code::kUnavailable
                                                                       : Code::kPermissionDenied,
          fmt::format("the LFS server {} answers {}{}{}", endpoint.host, response.status,
                      message.empty() ? "" : ": ", message)};
}

}  // namespace

// It asks for the server each time, because the credential of `git-lfs-authenticate` expires.
Result<std::map<Sha256Digest, LfsActions>> LfsClient::Batch(std::string_view operation,
                                                            const LfsSizes& files) {
  server_ = QUORATE_TRY(FindServer(operation));
  const LfsLink batch{.url =
                          server_.url + (server_.url.ends_with('/') ? "" : "/") + "objects/batch"};
  const std::string answer = QUORATE_TRY(Post(batch, BatchRequest(operation, files)));
  if (const std::size_t first = answer.find_first_not_of(" \t\r\n");
      first != std::string::npos && answer[first] == '<') {
    return Error(Code::kPermissionDenied, "the LFS server answers with a web page");
  }
  return ParseBatchAnswer(answer, operation, files);
}

Result<LfsLink> LfsClient::FindServer(std::string_view operation) {
  if (scratch_.access().scheme == "ssh") {
    return AskOverSsh(operation);
  }
  LfsLink server{.url = scratch_.url().substr(0, scratch_.url().find_last_not_of('/') + 1)};
  server.url += server.url.ends_with(".git") ? "/info/lfs" : ".git/info/lfs";
  if (!run_.remote().authorization.empty()) {
    server.headers.push_back("authorization: " + run_.remote().authorization);
  }
  return server;
}

// As an alias of Git, `ssh` gets the folder, the limits and the deadline of the other processes.
Result<LfsLink> LfsClient::AskOverSsh(std::string_view operation) {
  constexpr std::size_t kBytesMax = 64 << 10;
  const service::RemoteAccess& access = scratch_.access();
  // Like Git LFS, it sends a usual path without quotes. A shell would split or execute any other.
  const std::string path = IsPlainSshPath(access.path) ? access.path : ShellWord(access.path);
  const service::ScratchRepository::Job job{
      .arguments = {"ask-for-lfs", "-p", std::to_string(access.endpoint.port),
                    access.ssh_user + (access.ssh_user.empty() ? "" : "@") + access.endpoint.host,
                    fmt::format("git-lfs-authenticate {} {}", path, operation)},
      .config = {{"alias.ask-for-lfs", "!" + access.ssh_command}}};
  std::string output;
  const query::GitOutcome outcome =
      QUORATE_TRY(scratch_.Try(job, [&output](std::string_view bytes) -> Status {
        output += bytes;
        return output.size() > kBytesMax
                   ? Error(Code::kUnavailable, "git-lfs-authenticate writes too much")
                   : Ok();
      }));
  if (outcome.status != 0) {
    // `ssh` ends with 255 for its own failures. Each server has its own status for an unknown command, gitolite even that one.
    constexpr int kStatusOfSsh = 255;
    const bool has_answered = outcome.status != kStatusOfSsh ||
                              git::Complains(outcome.errors, git::Complaint::kLfsCommandUnknown);
    return Error(
        has_answered ? Code::kNotFound : Code::kUnavailable,
        "git-lfs-authenticate has failed: " + outcome.errors.substr(0, outcome.errors.find('\n')));
  }
  const Result<LfsLink> link = ParseLfsLink(output);
  return link ? link : Error(Code::kNotFound, "git-lfs-authenticate names no LFS server");
}

Status LfsClient::Connect(const HostPort& endpoint) {
  if (const std::string wanted = JoinHostPort(endpoint.host, endpoint.port); wanted != connected_) {
    http_client::ClientOptions options = QUORATE_TRY(run_.hosts().ForRequests(endpoint));
    options.timeout = std::chrono::hours(6);
    options.connect_timeout = std::chrono::seconds(30);
    options.idle_timeout = std::chrono::minutes(2);
    client_ = std::make_unique<http_client::HttpClient>(std::move(options));
    connected_ = wanted;
  }
  return Ok();
}

Result<http_client::Response> LfsClient::Exchange(const LfsLink& link,
                                                  http_client::Request request) {
  const Result<HostPort> endpoint = http_client::EndpointOf(link.url);
  if (!endpoint) {
    return Error(Code::kUnavailable, "a link of the LFS server is not an http:// or https:// URL");
  }
  QUORATE_TRY(Connect(*endpoint));
  request.url = link.url;
  const std::vector<std::string> defaults = std::exchange(request.headers, link.headers);
  if (OriginOf(link.url) == OriginOf(server_.url)) {  // No other host gets the credential.
    AddMissingHeaders(server_.headers, request.headers);
  }
  AddMissingHeaders(defaults, request.headers);
  request.headers.emplace_back("Expect:");
  request.cancelled = [this] {
    return run_.worker().cancelled().stop_requested() || !run_.CheckNothingRemoved();
  };
  Result<http_client::Response> response = client_->Send(request);
  if (!response && response.error().code() == Code::kPermissionDenied) {
    return Error(Code::kUnavailable, hooks::NotAllowedMessage(endpoint->host));
  }
  return response;
}

Result<std::string> LfsClient::Send(const LfsLink& link, http_client::Request request) {
  http_client::Response response = QUORATE_TRY(Exchange(link, std::move(request)));
  if (!response.ok()) {
    return RefusalOf(response, QUORATE_TRY(http_client::EndpointOf(link.url)));
  }
  return std::move(response.body);
}

Result<int> LfsClient::Download(const LfsLink& link, const query::Sink& sink) {
  Result<http_client::Response> sent = Exchange(link, {.sink = sink});
  // Gitea announces the recorded size of a file that is truncated on its disk.
  if (!sent && dynamic_cast<const http_client::CutAnswer*>(sent.error().detail()) != nullptr) {
    return 200;
  }
  const http_client::Response response = QUORATE_TRY(std::move(sent));
  if (git::JudgeLfsFile(response.status) == git::LfsFault::kServerFails) {
    return RefusalOf(response, QUORATE_TRY(http_client::EndpointOf(link.url)));
  }
  return response.status;
}

Result<std::string> LfsClient::Post(const LfsLink& link, std::string_view json) {
  return Send(link, {.method = "POST",
                     .headers = {"accept: application/vnd.git-lfs+json",
                                 "content-type: application/vnd.git-lfs+json"},
                     .body = json});
}

}  // namespace quorate::mirror
