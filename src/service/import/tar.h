// Reads and writes uncompressed tars with libarchive. Names are bytes, in no particular encoding.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

struct archive;

namespace quorate::service {

struct TarEntry {
  enum class Type : std::uint8_t { kFile, kFolder, kLink, kHardLink, kOther };

  Type type = Type::kFile;
  std::string name{};
  std::uint32_t permissions = 0644;
  std::uint64_t size = 0;
  std::string link{};  // The target of either kind of link.
};

// kInvalidArgument: the tar is damaged or incomplete, or has a sparse file. Also fails like `visit`.
Status ReadTar(std::string_view tar,
               const std::function<Status(const TarEntry&, std::string_view content)>& visit);

// Writes GNU's format, without owners and times. For one thread at a time. Calls fail like `sink`.
class TarWriter {
 public:
  explicit TarWriter(std::function<Status(std::string_view)> sink);
  TarWriter(const TarWriter&) = delete;
  TarWriter& operator=(const TarWriter&) = delete;
  ~TarWriter();

  // Begins a file, folder or symbolic link. Append() then takes its `size` bytes.
  Status Add(const TarEntry& entry);
  Status Append(std::string_view content);
  Status Finish();

 private:
  Status Flush(bool succeeded);

  const std::function<Status(std::string_view)> sink_;
  std::string pending_;  // The sink may pause a fiber, so it is not called from within libarchive.
  bool abandoned_ = false;
  ::archive* const writer_;
};

}  // namespace quorate::service
