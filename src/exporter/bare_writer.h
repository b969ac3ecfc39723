// Writes one ordinary bare repository, and reads it back.
#pragma once

#include <string>

#include "base/result.h"
#include "exporter/export_env.h"
#include "exporter/image.h"
#include "exporter/report.h"
#include "objects/object_store.h"

namespace quorate::exporter {

// Where the bytes of an Image are.
struct ImageFiles {
  objects::ObjectStore& store;
  bool is_verified = true;  // objects::Shadow
  // If `store` is a shadow, the root of its original, which has the LFS files. The result then shares no file with either.
  // Otherwise `store` is a scratch copy, and the result takes its files by hard links.
  std::string original{};
};

// `path` is absolute and new. Damage of the source goes into `report.errors`, and the result has the rest. After an error
// the result is useless. Syncs nothing. Blocks.
Status WriteBare(Image& image, const ImageFiles& from, const std::string& path,
                 const ExportEnv& env, Report& report);

}  // namespace quorate::exporter
