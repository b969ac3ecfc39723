// Stores an archive in an S3-compatible bucket. It works with object lock, because no file is
// written twice.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "archive/storage/storage.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::archive {

struct BucketOptions {
  std::string endpoint{};     // Such as https://minio.example.com; empty: that of AWS.
  std::string region{};       // Empty: $AWS_REGION, else us-east-1.
  std::string credentials{};  // A file with aws_access_key_id = ...; empty: see BucketCredentials.
  std::string
      addressing{};  // "path" or "virtual"; empty: "virtual" for AWS, and "path" for other services.
  std::string ca_file{};  // Empty: $AWS_CA_BUNDLE, else the certificate authorities of the machine.
  // Requests are retried for this long without progress, once the service has answered any request.
  std::chrono::seconds timeout{2};
  // Reports the error before each retry, on any thread.
  std::function<void(const Error&)> on_retry{};
};

// The retry timeout of a restore, which an operator would otherwise have to start again.
inline constexpr std::chrono::minutes kLongTimeout(10);

// Returns whether a bucket refused a request or was unreachable. Such an error proves nothing about
// the files, whatever its code.
bool IsBucketFailure(const Error& error);
Error AsBucketFailure(Error error);

// The size of the parts in which a file of about `file_bytes` is uploaded.
std::uint64_t PartBytesFor(std::uint64_t file_bytes);

// Returns whether `target` names a bucket: s3://BUCKET or s3://BUCKET/PREFIX.
bool IsBucket(std::string_view target);

// The URL of a bucket at a service, without a final slash. kInvalidArgument: `addressing` or `endpoint` is wrong.
Result<std::string> UrlOfBucket(const std::string& bucket, std::string endpoint,
                                const std::string& region, const std::string& addressing);

// `files` must outlive the result. Requests end early once a stop is requested on `cancelled`.
// Fails with kInvalidArgument if the name or an option is wrong.
Result<std::unique_ptr<Storage>> OpenBucket(const std::string& target, const BucketOptions& options,
                                            env::FileSystem& files, std::stop_token cancelled);

}  // namespace quorate::archive
