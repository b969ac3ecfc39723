// These functions turn the folder of a replica that will never run again into a bare repository, so
// that an administrator can read it with Git.
#pragma once

#include <string>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "env/file_system.h"

namespace quorate::cluster {

// Adds the objects that only the log has, and the references that the replica has applied, to the
// folder `root` of the data under `storage_id`. The pushes that it has not applied are placed below
// refs/unapplied/LSN/. HEAD is written last, so a call after a crash repeats all steps, and a call
// after a complete one does nothing. A call for data without a repository also does nothing.
// Blocks.
Status MakeBareRepository(StorageId storage_id, const std::string& root, const NodeStores& stores,
                          const NodeEnv& env);

// Gives each LFS file of the folder `root` a hard link or copy where git-lfs looks for it. May be repeated. Blocks.
Status OfferLfsFilesToGit(const std::string& root, env::FileSystem& files);
// Lists the LFS files in the folder `root`, whether or not they have records. Blocks.
Result<std::vector<Sha256Digest>> ListLfsFilesOfFolder(const std::string& root,
                                                       env::FileSystem& files);

}  // namespace quorate::cluster
