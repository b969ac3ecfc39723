// Streams a zip (PKWARE's APPNOTE), with Zip64 where sizes need it.
//
// The bytes of libarchive's writer would depend on the server's time zone and locale.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "query/common/repo.h"
#include "service/download/member_sink.h"

namespace quorate::service {

// The memory that a writer keeps for each member, in addition to its path.
inline constexpr std::uint64_t kZipMemberBytes = 160;

// Fails like `sink`. kInvalidArgument: a path has more than 65,535 bytes. REQUIRES: `comment` is short.
std::unique_ptr<MemberSink> NewZipWriter(std::string comment, query::Sink sink);

}  // namespace quorate::service
