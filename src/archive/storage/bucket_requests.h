// BucketRequests sends single requests to an S3-compatible service, signed by libcurl, and retries
// them after temporary errors.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/storage/bucket.h"
#include "archive/storage/bucket_credentials.h"
#include "base/result.h"
#include "env/file_system.h"
#include "http_client/http_client.h"

namespace quorate::archive {

struct BucketRequest {
  std::string method;
  // The key of the file. An empty key addresses the bucket itself.
  std::string key{};
  // The query parameters, sorted by name as the signature requires.
  std::vector<std::pair<std::string, std::string>> query{};
  std::string_view body{};
  // Receives the body of a successful response. Without a sink, BucketAnswer has the body.
  std::function<Status(std::string_view)> sink{};
  // The range of a download. An end of 0 is that of the file.
  std::uint64_t from_byte = 0;
  std::uint64_t end_byte = 0;
  // If true, an existing file stays unchanged, and that is not an error.
  bool unless_exists = false;
  // True for a request of a multipart upload. A failure would waste the earlier parts, so the
  // request is retried for kLongTimeout.
  bool of_upload = false;
  // True if a user is waiting and can do without the answer. Each attempt then times out after five
  // seconds.
  bool is_urgent = false;
  // Set for a request whose answer may be late: the expected prefix of the name of its root
  // element. The service may send spaces for minutes, and then an error under a success status.
  std::string_view late_answer{};
};

struct BucketAnswer {
  std::string body;
  std::string etag;
};

class BucketRequests {
 public:
  // `url` is the URL of the bucket. `options` must have a region.
  BucketRequests(std::string url, BucketOptions options, env::FileSystem& files,
                 std::stop_token cancelled);

  // Safe from any thread; blocks. IsBucketFailure() holds for all errors except kNotFound and the
  // errors of the sink.
  // - kNotFound: the service itself reports that it has no such file or upload.
  // - kUnavailable: the service did not answer, or reported a temporary error.
  // - kInvalidArgument: the service refuses, for example because the credentials are wrong or the
  //   bucket does not exist.
  Result<BucketAnswer> Send(const BucketRequest& request);
  // Returns a presigned URL for the download of `key`. Fails like BucketCredentials::Find().
  Result<std::string> SignLink(const std::string& key, std::chrono::sys_seconds now,
                               std::chrono::seconds lifetime);

 private:
  // The number of bytes that all attempts of one request have passed to its sink, and the sink's
  // last result.
  struct Passed {
    std::uint64_t bytes = 0;
    Status taken{};
  };

  std::string UrlOf(const BucketRequest& request) const;
  Result<BucketAnswer> SendRepeatedly(const BucketRequest& request, Passed& passed);
  Result<BucketAnswer> SendOnce(const BucketRequest& request, Passed& passed);
  Result<BucketAnswer> Validate(const BucketRequest& request, http_client::Response response);

  const std::string url_;
  const BucketOptions options_;
  const std::stop_token cancelled_;
  BucketCredentials credentials_;
  http_client::HttpClient client_;
  // Sends the requests that set `late_answer`.
  http_client::HttpClient slow_client_;
  http_client::HttpClient urgent_client_;
  // Until the service has answered once, the endpoint may be mistyped.
  std::atomic<bool> has_answered_{false};
  std::atomic<bool> knows_conditions_{true};  // Some services do not implement If-None-Match.
};

}  // namespace quorate::archive
