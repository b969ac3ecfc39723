// SpoolDisk: the files of the pack cache, and how much space they take.
//
// Segments of spools (pack_spool.h) are written and read on a pool of their own, so that a slow
// disk delays nothing else. Nothing is synced: the next start removes all files.
//
// Safe from any thread. Spools and their tasks on the pool share its ownership.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/strand.h"

namespace quorate::service {

struct SpoolDiskDeps {
  env::FileSystem& files;
  env::StrandPool& pool;  // May block.
  const env::Clock& clock;
  env::Logger& logger;
  env::Gauge& bytes;
  // The bytes that may be written before pushes are refused. May block.
  std::function<std::uint64_t()> spare_bytes;
};

class SpoolDisk : public std::enable_shared_from_this<SpoolDisk> {
 public:
  // Each file counts with this size, however small it is. That bounds the number of files, too.
  static constexpr std::size_t kFileBytes = 512 << 10;

  // Everything in `deps` outlives it.
  SpoolDisk(std::string directory, std::uint64_t bytes_max, SpoolDiskDeps deps)
      : directory_(std::move(directory)), bytes_max_(bytes_max), deps_(std::move(deps)) {}
  ~SpoolDisk() { deps_.bytes.Add(-static_cast<double>(used_.load())); }

  SpoolDisk(const SpoolDisk&) = delete;
  SpoolDisk& operator=(const SpoolDisk&) = delete;

  // Reserves the space of one file, until RemoveLater(). Returns false if the cache is full.
  bool Reserve();

  std::string NewPath();
  // These block. Write() also fails if the cache would take more than half of the free space.
  Status Write(const std::string& path, std::string_view bytes);
  Result<std::string> Read(const std::string& path, std::size_t size);

  // Removes files on the pool.
  void RemoveLater(std::vector<std::string> paths);

  // Whether the cache leaves enough space for others. Blocks.
  bool LeavesSpace() const;

  // After a failed or very slow write the cache is not used for a minute.
  void Rest(const Error& reason);
  bool is_resting() const;

  env::StrandPool& pool() { return deps_.pool; }
  const env::Clock& clock() const { return deps_.clock; }

 private:
  const std::string directory_;
  const std::uint64_t bytes_max_;
  const SpoolDiskDeps deps_;
  std::atomic<std::uint64_t> used_{0};
  std::atomic<std::uint64_t> next_name_{1};
  std::atomic<std::chrono::nanoseconds> rests_until_{std::chrono::nanoseconds::min()};
};

}  // namespace quorate::service
