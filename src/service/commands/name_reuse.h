// Lets a new repository or a fork take a name that another repository had. Calls block.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/metadata.h"
#include "service/request_context.h"

namespace quorate::service {

// What the creation may take. A name that becomes former or reserved only later is still refused.
struct NameReuse {
  bool is_former = false;
  bool is_reserved = false;  // See access/reserved_names.h.
};

// kPermissionDenied: the name is former or reserved, and the caller may not take it.
Result<NameReuse> AuthorizeNameReuse(const cluster::Metadata& metadata,
                                     const RequestContext& context, const std::string& name);

// Follows the creation. A node that lacks the change would send pushes to the other repository.
Status AnnounceNameReuse(const cluster::Metadata& metadata);

}  // namespace quorate::service
