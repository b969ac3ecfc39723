// Ids for tests that have one partition with one repository.
#pragma once

#include "base/ids.h"

namespace quorate {

inline constexpr StorageId kTestStorageId{7};
inline constexpr RepositoryId kTestRepo{1};

}  // namespace quorate
