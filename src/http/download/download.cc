#include "http/download/download.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "http/download/download_headers.h"

namespace quorate::http {
namespace {

ResponseHead HeadOfContent(const Download& download, const std::string& entity_tag) {
  ResponseHead head{.content_type = std::string(download.content_type),
                    .headers = download.headers};
  head.headers.insert(
      head.headers.end(),
      {{"ETag", entity_tag},
       {"Cache-Control", download.may_be_stored ? "private, no-cache, no-transform" : "no-store"},
       {"Accept-Ranges", download.size ? "bytes" : "none"},
       {"Content-Disposition", ContentDisposition(download.file_name, download.is_inline)},
       // An SVG may bring its own styles and pictures.
       {"Content-Security-Policy",
        "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:"},
       {"X-Content-Type-Options", "nosniff"}});
  return head;
}

// Starts the answer if `bytes` are its first.
Status SendDownloadPiece(Browser& browser, const ResponseHead& head,
                         std::optional<std::uint64_t> length, std::string_view bytes) {
  return browser.worker().fiber().Await<Status>([&] {
    ResponseWriter& response = browser.exchange().response();
    if (!response.started() && length) {
      response.StartSized(head, *length);
    } else if (!response.started()) {
      response.Start(head);
    }
    return response.Write(bytes);
  });
}

Status RefuseDownloadRange(Browser& browser, std::string content_range) {
  constexpr std::string_view kText = "the range is beyond the end of the file\n";
  ResponseHead head = PlainTextHead(416);
  head.headers.emplace_back("Content-Range", std::move(content_range));
  return SendDownloadPiece(browser, head, kText.size(), kText);
}

}  // namespace

Status SendDownload(Browser& browser, const Download& download) {
  const RequestHead& request = browser.exchange().head();
  const std::string entity_tag = fmt::format("\"{}\"", download.version);
  if (FailsIfMatch(request, entity_tag)) {
    constexpr std::string_view kText = "the content has changed: If-Match does not name its ETag\n";
    return SendDownloadPiece(browser, PlainTextHead(412), kText.size(), kText);
  }
  ResponseHead head = HeadOfContent(download, entity_tag);
  if (ListsEntityTag(request.FindList("if-none-match"), entity_tag)) {
    head.status = 304;
    return SendDownloadPiece(browser, head, 0, "");
  }
  const std::uint64_t size = download.size.value_or(0);
  const std::optional<ByteRange> part =
      download.size ? RequestedRange(request, entity_tag, size) : std::nullopt;
  const ByteRange range = part.value_or(ByteRange{.begin = 0, .end = size});
  if (part && range.begin == range.end) {
    return RefuseDownloadRange(browser, ContentRange(range, size));
  }
  if (part) {
    head.status = 206;
    head.headers.emplace_back("Content-Range", ContentRange(range, size));
  }
  const std::optional<std::uint64_t> length =
      download.size ? std::optional(range.end - range.begin) : std::nullopt;
  if (request.sent_method() == "HEAD" || length == 0U) {
    return SendDownloadPiece(browser, head, length, "");
  }
  return download.write(range, [&](std::string_view bytes) {
    return bytes.empty() ? browser.worker().Pace()
                         : SendDownloadPiece(browser, head, length, bytes);
  });
}

}  // namespace quorate::http
