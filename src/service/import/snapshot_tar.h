// Writes a repository as a tar of a bare Git directory, which Gitaly unpacks when a repository moves there.
#pragma once

#include <string>

#include "base/result.h"
#include "git/object/object_id.h"
#include "query/common/repo.h"
#include "service/read/worker.h"

namespace quorate::service {

// The file `config` of a bare repository. It has none of Quorate's variables.
std::string BareConfig(git::ObjectFormat format);

// The tar has HEAD, config, packed-refs and one fresh pack of all that the references reach. The stored packs would also
// have removed objects. A tar needs sizes first, so the files are written to the disk, and removed afterwards.
// kResourceExhausted: the disk has no space for them.
Status WriteSnapshotTar(Worker& worker, query::Repo& repo, const query::Sink& tar);

}  // namespace quorate::service
