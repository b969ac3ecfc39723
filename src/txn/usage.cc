#include "txn/usage.h"

#include <fmt/format.h>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "txn/lfs_records.h"

namespace quorate::txn {
namespace {

// Only the code and the message of an error travel between nodes.
constexpr std::string_view kQuotaRefusalMark = "quota exceeded: ";

}  // namespace

Status Usage::CheckFits(std::uint64_t more) const {
  for (const ByteLimit& limit : limits) {
    const std::uint64_t used = bytes + limit.used_elsewhere;
    if (more > 0 && (used > limit.bytes || more > limit.bytes - used)) {
      return QuotaRefusal(fmt::format(
          "{} may use {}; {} are used, and {} more do not fit. Delete references and run `quorate "
          "repo gc --prune now NAME`, or ask an administrator",
          limit.subject, ReadableSize(limit.bytes), ReadableSize(used), ReadableSize(more)));
    }
  }
  return Ok();
}

std::string Usage::Warnings(std::uint64_t more) const {
  std::string lines;
  for (const ByteLimit& limit : limits) {
    const std::uint64_t used = bytes + limit.used_elsewhere + more;
    if (used >= limit.bytes - limit.bytes / 10) {
      lines += fmt::format("warning: quota {}: {} may use {}; {} are used\n",
                           used < limit.bytes ? "almost reached" : "reached", limit.subject,
                           ReadableSize(limit.bytes), ReadableSize(used));
    }
  }
  return lines;
}

Error QuotaRefusal(std::string_view reason) {
  return {Code::kResourceExhausted, std::string(kQuotaRefusalMark).append(reason)};
}

bool IsQuotaRefusal(const Error& error) {
  return error.code() == Code::kResourceExhausted && error.message().contains(kQuotaRefusalMark);
}

std::string EncodeUsage(std::uint64_t bytes) {
  std::string value;
  AppendBigEndian64(value, bytes);
  return value;
}

std::optional<std::uint64_t> DecodeUsage(std::optional<std::string_view> value) {
  return value && value->size() == 8 ? std::optional(ReadBigEndian64(*value)) : std::nullopt;
}

Result<std::optional<std::uint64_t>> ReadUsage(const Snapshot& snapshot) {
  const std::optional<std::string> value = QUORATE_TRY(snapshot.FindKey(kUsageKey));
  return DecodeUsage(value);
}

Result<std::uint64_t> SumLfsBytes(const Snapshot& snapshot) {
  std::uint64_t bytes = 0;
  QUORATE_TRY(ForEachLfsFile(snapshot, [&bytes](const LfsFile& file) {
    bytes += file.size;
    return Ok();
  }));
  return bytes;
}

}  // namespace quorate::txn
