// Download: the answer to a request for a file or an archive.
#pragma once

#include "http/api/browser.h"

namespace quorate::http {

class Download {
 public:
  explicit Download(Browser& browser) : exchange_(browser.exchange()), worker_(browser.worker()) {}

  void Begin(std::string_view file_name, std::vector<Header> headers,
             std::optional<std::uint64_t> length);
  Status Write(std::string_view bytes);

 private:
  Exchange& exchange_;
  service::Worker& worker_;
  // Until the first byte, so that an early failure gets its status.
  std::optional<ResponseHead> head_;
  std::optional<std::uint64_t> length_;
};

}  // namespace quorate::http
