#include "txn/lfs_history.h"

#include <string>

#include "txn/internal/formats/state_codec.h"
#include "txn/internal/formats/state_keys.h"

namespace quorate::txn {

Status ForEachRemovedLfsFile(const Snapshot& snapshot,
                             const std::function<Status(const LfsFile&)>& visit) {
  const std::string prefix = internal::HistoryPrefix(snapshot.storage_id(), internal::History::kLfs,
                                                     internal::kWholePartition);
  const auto it =
      snapshot.view().NewIterator(kv::Family::kState, prefix, internal::PrefixEnd(prefix));
  for (; it->Valid(); it->Next()) {
    const LfsEvent event = QUORATE_TRY(internal::DecodeLfsEvent(Lsn{}, it->value()));
    if (event.before && !event.after && event.name.starts_with(kLfsFilePrefix)) {
      QUORATE_TRY(visit(QUORATE_TRY(ParseLfsFile(event.name, *event.before))));
    }
  }
  return it->status();
}

}  // namespace quorate::txn
