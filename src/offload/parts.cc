#include "offload/parts.h"

#include <cstdint>

namespace quorate::offload {

Result<std::unique_ptr<Parts>> Parts::Open(const Options& options, const Deps& deps, Holds& holds,
                                           const std::stop_token& cancelled) {
  BucketFiles files = QUORATE_TRY(BucketFiles::Open(
      options.place, deps.files, std::to_string(deps.node.id().value), cancelled));
  std::optional<archive::ArchiveFiles> archived;
  if (!options.archive.target.empty()) {
    archived = QUORATE_TRY(archive::ArchiveFiles::Open(options.archive, deps.files, "", cancelled));
  }
  return std::make_unique<Parts>(options, deps, holds, cancelled, std::move(files),
                                 std::move(archived));
}

Parts::Parts(const Options& options, const Deps& deps, Holds& holds, std::stop_token cancelled,
             BucketFiles opened, std::optional<archive::ArchiveFiles> opened_archive)
    : files(std::move(opened)),
      archived(std::move(opened_archive)),
      place{.options = options,
            .files = files,
            .node = deps.node,
            .clock = deps.clock,
            .logger = deps.logger,
            .cancelled = std::move(cancelled)},
      writer(place, ownership, holds),
      cache(deps.node.views_directory() + "/lfs", options.cache_bytes,
            {.files = deps.files,
             .metrics = deps.metrics,
             .spare_bytes = [&node = deps.node] { return node.repositories().SpareBytes(); }}),
      fetcher({.cache = cache,
               .pool = deps.fetches,
               .clock = deps.clock,
               .read = [this, &missed = deps.metrics.GetCounter(
                                  "quorate_lfs_cache_missed_bytes_total",
                                  "Bytes that downloads have read from the LFS bucket.", {})](
                           const txn::LfsFile& file, std::uint64_t block) {
                 Result<std::string> bytes = files.ReadBlock(file, block);
                 missed.Add(bytes ? static_cast<double>(bytes->size()) : 0);
                 return bytes;
               }}) {
}

}  // namespace quorate::offload
