// MemberSink takes the files, folders and links of an archive in order.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::service {

struct ArchiveMember {
  enum class Type : std::uint8_t { kFile, kFolder, kLink };

  Type type = Type::kFile;
  std::string path{};  // That of a folder ends with a slash.
  std::string link{};
  bool is_executable = false;
  std::uint64_t size = 0;
  std::uint64_t time_unix = 0;
  std::string tar_headers{};  // As Git has written them. The last block is the member's own.
};

class MemberSink {
 public:
  virtual ~MemberSink() = default;

  // Append() then takes the `size` bytes of the member.
  virtual Status Add(const ArchiveMember& member) = 0;
  virtual Status Append(std::string_view content) = 0;
  virtual Status Finish() = 0;
};

}  // namespace quorate::service
