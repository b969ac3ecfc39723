// Opens the second repository of a call, wherever it is.
#pragma once

#include <memory>
#include <string>
#include <variant>

#include "base/result.h"
#include "gitlab/copies/remote_call.h"
#include "gitlab/internal/rpc.h"
#include "service/import/import_source.h"

namespace quorate::gitlab {

// It may have a replica here, be on another node, or be in a storage of the metadata `gitaly-servers`.
// NOT_FOUND: it does not exist. INVALID_ARGUMENT: `repository` is incomplete, or its storage is unknown.
Result<std::unique_ptr<service::ImportSource>> OpenSource(Context& context,
                                                          const gitaly::Repository& repository);

// Where OpenSource() reads it.
using SourcePlace = std::variant<service::RepositoryHandle, RemoteServer>;
Result<SourcePlace> LocateSource(Context& context, const gitaly::Repository& repository);

// For a handler that needs no replica in its row. Without a replica here, it returns the error to have its call passed on.
Result<service::RepositoryHandle> RequireReplica(Context& context, const std::string& name);

// Asks only the directory.
Result<bool> IsKnownRepository(Context& context, const std::string& name);

}  // namespace quorate::gitlab
