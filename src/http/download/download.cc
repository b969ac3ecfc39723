#include "http/download/download.h"

#include "base/percent.h"
#include "net/fiber.h"

namespace quorate::http {

void Download::Begin(std::string_view file_name, std::vector<Header> headers,
                     std::optional<std::uint64_t> length) {
  constexpr std::size_t kNameBytesMax = 255;
  headers.emplace_back(
      "Content-Disposition",
      "attachment; filename*=UTF-8''" + PercentEncode(file_name.substr(0, kNameBytesMax)));
  headers.emplace_back("Content-Security-Policy", "sandbox; default-src 'none'");
  headers.emplace_back("X-Content-Type-Options", "nosniff");
  headers.emplace_back("Cache-Control", "no-store");
  head_ = ResponseHead{.content_type = "application/octet-stream", .headers = std::move(headers)};
  length_ = length;
}

Status Download::Write(std::string_view bytes) {
  QUORATE_TRY(worker_.fiber().Await<Status>([this, bytes] {
    if (head_) {
      exchange_.response().Start(*std::exchange(head_, std::nullopt), length_);
    }
    return exchange_.response().Write(bytes);
  }));
  return exchange_.head().sent_method() == "HEAD" ? query::Enough() : Ok();
}

}  // namespace quorate::http
