// Ends the preparation of a name (access/reserved_names.h). Afterwards its settings reserve it once it is free.
//
// Both functions block only if the name is prepared.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/node.h"

namespace quorate::service {

// Precedes a deletion. It does no harm if the deletion then fails.
Status EndPreparation(const cluster::Metadata& metadata, const std::string& actor,
                      const std::string& name);
// For a repository that is known to stay. A node of release 0.4.0 would delete it without EndPreparation(). A failure is
// left to the next push or the deletion.
void EndPreparationEarly(cluster::Node& node, const std::string& actor, const std::string& name);

}  // namespace quorate::service
