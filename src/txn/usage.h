// The counter of a partition's bytes, and the limits that quotas put on it (docs/decisions/0045).
//
// The counter is the key kUsageKey. The first transaction with a pack under a limit creates it from a measurement. From
// then on the verifier adds the packs and LFS files of each entry, so transactions do not conflict over it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::txn {

inline constexpr std::string_view kUsageKey = "usage";

struct ByteLimit {
  std::string subject{};  // For messages: "each repository of team/".
  std::uint64_t bytes = 0;
  std::uint64_t used_elsewhere = 0;  // By the other partitions that share the limit.
};

struct Usage {
  std::uint64_t bytes = 0;
  std::vector<ByteLimit> limits{};

  // Returns a QuotaRefusal() unless `more` bytes fit into every limit. Zero bytes always fit.
  Status CheckFits(std::uint64_t more) const;
  // One line for each limit of which 90 % are used with `more` bytes.
  std::string Warnings(std::uint64_t more) const;
};

// What the owner of a partition knows about its usage. Safe from any thread.
class UsageSource {
 public:
  virtual ~UsageSource() = default;
  // Reads memory only. Empty while some replica does not know the counter.
  virtual std::vector<ByteLimit> FindByteLimits() const = 0;
  // The bytes that this replica stores. They cover at least the entries of `snapshot`. Blocks.
  virtual Result<std::uint64_t> MeasureBytes(const Snapshot& snapshot) = 0;
};

// kResourceExhausted. Unlike other errors with this code, it does not pass with time.
Error QuotaRefusal(std::string_view reason);
// Also recognizes one that another node has sent.
bool IsQuotaRefusal(const Error& error);

std::string EncodeUsage(std::uint64_t bytes);
// Nothing: the partition has no counter, or the value is not one.
std::optional<std::uint64_t> DecodeUsage(std::optional<std::string_view> value);
Result<std::optional<std::uint64_t>> ReadUsage(const Snapshot& snapshot);
// The sum of the sizes in the records of LFS files.
Result<std::uint64_t> SumLfsBytes(const Snapshot& snapshot);

}  // namespace quorate::txn
