// Finds the mirrors of users whom release 0.4.0 has deleted. That release left the user's name in the mirror.
#pragma once

#include <string>

#include "access/access_table.h"
#include "access/mirrors.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/node.h"

namespace quorate::mirror {

// Whether the mirror names a user who does not exist. For a push mirror also a user who is newer than it, and so may be a
// namesake of its owner. Reads memory only.
bool HasLostOwner(const access::AccessTable& table, const access::Mirror& mirror);
// Afterwards HasLostOwner() is false while `user` exists, whatever the clocks have shown. `user` may be empty.
void SetOwner(const access::AccessTable& table, access::Mirror& mirror, const std::string& user);

// Calls access::Disown() for such mirrors of a repository. Blocks. Fails like EditMirrors().
Status DisownLostMirrors(cluster::Node& node, PartitionId repository);

}  // namespace quorate::mirror
