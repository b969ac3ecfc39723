#include "server/config/lfs_options.h"

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "base/time_span.h"

namespace quorate::server {
namespace {

// An empty text stands for 0.
Result<std::chrono::seconds> ParseLfsSpan(std::string_view key, const std::string& text) {
  Result<std::chrono::seconds> span =
      text.empty() ? std::chrono::seconds(0) : ParseShortTimeSpan(text);
  return span ? span : std::move(span).error().Wrap(key);
}

// Returns a text that begins with that of each place around the target.
std::string LocationOf(const std::string& target, const std::string& endpoint = "") {
  std::error_code unknown;
  const std::string location =
      archive::IsBucket(target)
          ? endpoint.substr(0, endpoint.find_last_not_of('/') + 1) + " " + target
          : std::filesystem::weakly_canonical(std::filesystem::absolute(target, unknown), unknown)
                .string();
  return location.ends_with('/') ? location : location + '/';
}

Status CheckLfsTargetIsApart(const Config& config) {
  const std::string own = LocationOf(config.lfs_target, config.lfs_s3_endpoint);
  const auto overlaps = [&own](const std::string& other) {
    return own.starts_with(other) || other.starts_with(own);
  };
  if (!config.backup_target.empty() &&
      overlaps(LocationOf(config.backup_target, config.backup_s3_endpoint))) {
    return Error(Code::kInvalidArgument,
                 "lfs.target overlaps with backup.target; the archive is the backup of the LFS "
                 "files, and needs a place of its own");
  }
  if (!config.data.empty() && overlaps(LocationOf(config.data))) {
    return Error(Code::kInvalidArgument,
                 "lfs.target overlaps with the data directory; it needs a folder that all nodes "
                 "share, or a bucket");
  }
  return Ok();
}

}  // namespace

Result<offload::Options> LfsOptionsOf(const Config& config) {
  const offload::Options options{
      .place = {.target = config.lfs_target,
                .key_file = config.lfs_key_file,
                .bucket = {.endpoint = config.lfs_s3_endpoint,
                           .region = config.lfs_s3_region,
                           .credentials = config.lfs_s3_credentials,
                           .addressing = config.lfs_s3_addressing,
                           .ca_file = config.lfs_s3_ca_file}},
      .cache_bytes = static_cast<std::uint64_t>(config.lfs_cache_bytes),
      .grace = QUORATE_TRY(ParseLfsSpan("lfs.grace", config.lfs_grace)),
      .check_interval = QUORATE_TRY(ParseLfsSpan("lfs.check_interval", config.lfs_check_interval)),
      .link_lifetime = QUORATE_TRY(ParseLfsSpan("lfs.link_lifetime", config.lfs_link_lifetime))};
  if (options.grace.count() == 0) {
    return Error(Code::kInvalidArgument, "lfs.grace must be a time span such as 14d");
  }
  if (options.link_lifetime > std::chrono::hours(1)) {
    return Error(Code::kInvalidArgument,
                 "lfs.link_lifetime is at most 1h, because a link outlives the right to read");
  }
  if (options.link_lifetime.count() > 0 &&
      (!archive::IsBucket(config.lfs_target) || !config.lfs_key_file.empty())) {
    return Error(Code::kInvalidArgument,
                 "lfs.link_lifetime needs a bucket in lfs.target, and no lfs.key_file");
  }
  QUORATE_TRY(config.lfs_target.empty() ? Ok() : CheckLfsTargetIsApart(config));
  return options;
}

}  // namespace quorate::server
