// Makes commits of the most common mailed patches without an index. `git am` has to judge all others.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/file_system.h"
#include "query/common/repo.h"
#include "query/write/new_objects.h"

namespace quorate::query {

struct MailScratch {
  env::FileSystem& files;
  std::string folder;  // It exists. `git mailinfo` writes two files there.
};

// Returns the last commit that `git am --keep-cr` would make. Returns nullopt unless the mailbox is the output of
// `git format-patch`, and ApplyPlainDiff() takes each patch. REQUIRES: the repository's objects are a draft.
Result<std::optional<ObjectId>> ApplyPlainMails(Repo& repo, const MailScratch& scratch,
                                                const ObjectId& parent, std::string_view mailbox,
                                                const Identity& committer);

}  // namespace quorate::query
