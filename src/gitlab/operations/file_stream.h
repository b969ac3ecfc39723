// Reads the actions of UserCommitFiles.
#pragma once

#include <vector>

#include "gitlab/operations/operation.h"
#include "query/write/file_actions.h"

namespace quorate::gitlab {

// Reads the messages after the header, and writes the contents into the draft as blobs. Memory does not grow with them.
Result<std::vector<query::FileAction>> ReceiveActions(Context& context, service::Draft& draft);

// Gives the errors of query/write/file_actions.h the statuses and texts of UserCommitFiles.
Error WordedFileFault(Error error);

}  // namespace quorate::gitlab
