// ReadEntryHeads() reads the head of each entry of an indexed pack with the parsers of PackView. This check is needed
// because Git accepts heads that those parsers refuse.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <stop_token>
#include <string>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct IndexedPackFiles {
  std::string pack;
  std::string index;  // The path of the pack's index, which must have version 2.
  // Entries from this offset of the pack on are not looked at.
  std::uint64_t end = std::numeric_limits<std::uint64_t>::max();
};

// This callback receives the offset of each entry that is a blob, or a delta of an unknown type, and the size of its
// object.
using OnBlobEntry = std::function<void(std::uint64_t offset, std::uint64_t size)>;

// Returns the size of the largest object, unpacked. It follows no delta, and sorts at most 32 MiB of offsets at a time.
//   kInvalidArgument   the server cannot read an entry; the message names its object
//   kCancelled         after a request on `cancelled`
//   kInternal          the disk cannot deliver the files, or the index is malformed
// Also fails like env::MappedFile::Open().
Result<std::uint64_t> ReadEntryHeads(git::ObjectFormat format, const IndexedPackFiles& files,
                                     const std::stop_token& cancelled,
                                     const OnBlobEntry& on_blob = nullptr);

}  // namespace quorate::objects::internal
