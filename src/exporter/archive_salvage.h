// Reads what an archive has of a repository after the damage at which its restore has ended.
//
// A restore stops there, because a server needs the whole history of each commit. An export does not.
#pragma once

#include <string>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "base/ids.h"
#include "base/result.h"
#include "exporter/export_env.h"
#include "exporter/image.h"
#include "exporter/report.h"

namespace quorate::exporter {

struct ArchiveSalvage {
  const archive::ArchiveFiles& files;
  const archive::ArchivedRepository& archived;
  archive::Until until{};
  Lsn restored{};        // The last entry that the restore has applied.
  std::string shadow{};  // objects::MakeShadow() of the restored repository.
};

// Adds the later changes to `image`, and their readable objects and LFS files to the shadow. What cannot be read goes into
// `report.errors`. Fails only if the shadow cannot be written. Blocks.
Status SalvageArchive(const ArchiveSalvage& from, Image& image, const ExportEnv& env,
                      Report& report);

}  // namespace quorate::exporter
