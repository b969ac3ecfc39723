// Exports the repositories of an archive. It restores them into scratch nodes, a bounded number into each.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "base/result.h"
#include "cluster/node.h"
#include "exporter/destination.h"
#include "exporter/export_env.h"

namespace quorate::exporter {

struct ArchiveExportOptions {
  archive::Until until{};
  bool gives_up = false;    // archive::RestoreOptions
  bool is_partial = false;  // The contents have only a chosen repository.
  // Makes a node in a new data directory. It stops with its last owner.
  std::function<Result<std::shared_ptr<cluster::Node>>(const std::string& data)> open_node{};
  std::size_t repositories_per_node = 256;  // Without the origins of forks.
};

// Returns only errors that end the whole export, and that may pass. Blocks.
Status ExportArchive(const archive::ArchiveFiles& files, const archive::Contents& contents,
                     const ArchiveExportOptions& options, Destination& destination,
                     const ExportEnv& env);

}  // namespace quorate::exporter
