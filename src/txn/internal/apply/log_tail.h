// LogTail finds where the last so many bytes of a partition's log begin, without reading an entry's
// size twice. It remembers a few positions in between, not each entry.
//
// Packs beside the log count, because housekeeping joins none that the log names.
//
// Not for several threads at once.
#pragma once

#include <cstdint>
#include <deque>

#include "base/ids.h"
#include "base/result.h"
#include "log/log_store.h"

namespace quorate::txn::internal {

class LogTail {
 public:
  // `logs` outlives it.
  LogTail(StorageId storage_id, const log::LogStore& logs, std::uint64_t bytes)
      : storage_id_(storage_id), logs_(logs), bytes_(bytes) {}

  LogTail(const LogTail&) = delete;
  LogTail& operator=(const LogTail&) = delete;

  // An entry that is followed by at least the wanted bytes, up to `last`, and by not much more; 0
  // if the log is shorter. Blocks: the first call looks at the whole log. `last` never falls. Where
  // entries are damaged or were cut meanwhile, counting begins again behind `last`.
  Lsn Before(Lsn last);

 private:
  struct Mark {
    Lsn lsn;
    std::uint64_t total;  // Bytes that were counted up to and with this entry.
  };

  Status Count(Lsn last);

  const StorageId storage_id_;
  const log::LogStore& logs_;
  const std::uint64_t bytes_;
  std::deque<Mark> marks_;  // Ascending; about 16 cover the tail.
  Mark counted_{};
};

}  // namespace quorate::txn::internal
