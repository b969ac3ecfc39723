// Download: the answer to a request for a file or an archive.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/api/browser.h"
#include "http/lfs/byte_range.h"

namespace quorate::http {

struct Download {
  std::string file_name{};
  std::string version{};  // For the ETag. Differs whenever the bytes do.
  std::string_view content_type = "application/octet-stream";
  bool is_inline = false;
  bool may_be_stored = false;  // By the client's own cache, which must ask before each use.
  std::vector<Header> headers{};
  std::optional<std::uint64_t> size{};  // Without it there are no ranges.
  // Passes exactly the bytes of the range to the sink, or all if there is no `size`.
  std::function<Status(ByteRange range, const query::Sink& sink)> write{};
};

// Obeys HEAD, If-Match, If-None-Match, Range and If-Range, and forbids browsers to run the content. The
// answer starts with its first byte, so that an early failure gets its own status.
Status SendDownload(Browser& browser, const Download& download);

}  // namespace quorate::http
