// Reads and prints lists that may be too long for one answer.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

using ItemVisitor = std::function<void(const Json& item)>;

// The partitions of GET /api/v1/cluster, in the order of ids.
Status ForEachPartition(ApiClient& client, const ItemVisitor& visit);
// The repositories that the caller may read, in the order of names. A rename meanwhile hides none. All are read before the
// first visit, which takes about 200 bytes of memory for each.
Status ForEachRepository(ApiClient& client, const ItemVisitor& visit,
                         const std::string& prefix = "");

// Like PrintJson(), with the items of `for_each` as the member `list`. After an error the output is no valid JSON.
Status PrintJsonWithList(Json document, const std::string& list,
                         const std::function<Status(const ItemVisitor&)>& for_each);

}  // namespace quorate::cli
