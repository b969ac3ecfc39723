// ReadEntryHeads() reads the head of each entry of an indexed pack with the parsers of PackView. This check is needed
// because Git accepts heads that those parsers refuse, and an old pack may have one.
#pragma once

#include <stop_token>
#include <string>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct IndexedPackFiles {
  std::string pack;
  std::string index;  // The path of the pack's index, which must have version 2.
};

// Follows no delta, and sorts at most 32 MiB of offsets at a time.
//   kInvalidArgument   the server cannot read an entry; the message names its object
//   kCancelled         after a request on `cancelled`
//   kInternal          the disk cannot deliver the files, or the index is malformed
// Also fails like env::MappedFile::Open().
Status ReadEntryHeads(git::ObjectFormat format, const IndexedPackFiles& files,
                      const std::stop_token& cancelled);

}  // namespace quorate::objects::internal
