// Gitaly's checksum of the references of a repository.
#pragma once

#include <string>

#include "base/result.h"
#include "query/common/repo.h"

namespace quorate::gitlab {

// In hexadecimal. Empty without references.
Result<std::string> ChecksumOf(query::Repo& repo);

}  // namespace quorate::gitlab
