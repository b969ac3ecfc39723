// BucketRequests sends single requests to an S3-compatible service, signed by libcurl.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "http_client/http_client.h"

namespace quorate::archive {

struct BucketRequest {
  std::string method;
  std::string key{};  // Empty: the bucket itself.
  // In the order of names, as the signature wants them.
  std::vector<std::pair<std::string, std::string>> query{};
  std::string_view body{};
  // Gets the bytes of the answer, if that is a good one; without it they are in BucketAnswer.
  std::function<Status(std::string_view)> sink{};
};

struct BucketAnswer {
  std::string body;
  std::string etag;
};

class BucketRequests {
 public:
  struct Access {
    std::string url;     // Of the bucket, without a final slash.
    std::string region;  // Not empty.
    std::string credentials_file;
  };
  BucketRequests(Access access, env::FileSystem& files, std::stop_token cancelled);

  // Tries again where that can help. Safe from any thread; blocks.
  //   kNotFound          there is no such file or bucket
  //   kUnavailable       no answer, or one that may be better later
  //   kInvalidArgument   the service refuses: the credentials are wrong, say
  Result<BucketAnswer> Send(const BucketRequest& request);

 private:
  struct Credentials {
    std::string id;
    std::string secret;
    std::string token;  // Empty: none.
  };
  Result<Credentials> FindCredentials() const;
  std::string UrlOf(const BucketRequest& request) const;
  Result<BucketAnswer> SendOnce(const BucketRequest& request, std::uint64_t& received);

  const Access access_;
  env::FileSystem& files_;
  const std::stop_token cancelled_;
  http_client::HttpClient client_;
};

// The text between <name> and </name>, from `from` on, which moves behind it; nothing: there is none.
std::optional<std::string> NextElement(std::string_view xml, std::string_view name,
                                       std::size_t& from);

}  // namespace quorate::archive
