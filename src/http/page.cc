#include "http/page.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include "git/pack/gzip_parts.h"
#include "http/common/notice.h"
#include "http/common/text_answers.h"
#include "http/git/http_path.h"
#include "http/page_files.h"
#include "http/transport/uri.h"

namespace quorate::http {
namespace {

struct PageFile {
  std::string_view path;
  std::string_view type;
  std::string_view bytes;
};

const std::array<PageFile, 7> kFiles = {{
    {"/", "text/html; charset=utf-8", kPageHtml},
    {"/-/page.css", "text/css; charset=utf-8", kPageCss},
    {"/-/page.js", "text/javascript; charset=utf-8", kPageJs},
    {"/-/browse.js", "text/javascript; charset=utf-8", kBrowseJs},
    {"/-/account.js", "text/javascript; charset=utf-8", kAccountJs},
    {"/-/highlight.js", "text/javascript; charset=utf-8", kHighlightJs},
    {"/api/v1/openapi.yaml", "application/yaml", kOpenApiYaml},
}};

void AddSafety(ResponseHead& head) {
  head.headers.emplace_back("Content-Security-Policy",
                            "default-src 'self'; img-src 'self' data:; object-src 'none'; "
                            "frame-src 'none'; frame-ancestors 'none'; base-uri 'none'; "
                            "form-action 'none'; require-trusted-types-for 'script'; "
                            "trusted-types template worker");
  head.headers.emplace_back("X-Content-Type-Options", "nosniff");
  // Without TLS, only the Referer proves that a request with a session cookie comes from the page.
  head.headers.emplace_back("Referrer-Policy", "same-origin");
}

std::map<std::string_view, std::string> CompressPageFiles() {
  std::map<std::string_view, std::string> by_path;
  for (const PageFile& file : kFiles) {
    git::GzipWriter writer;
    writer.Append(git::CompressPart(file.bytes), by_path[file.path]);
    writer.Finish(by_path[file.path]);
  }
  return by_path;
}

std::string_view CompressedPageFile(const PageFile& file) {
  static const std::map<std::string_view, std::string> compressed_files = CompressPageFiles();
  return compressed_files.at(file.path);
}

Awaitable<void> SendFile(Exchange& exchange, const PageFile& file, bool compresses) {
  const std::string tag =
      fmt::format(R"("{}-{}{}")", service::kAgent, kPageDigest, compresses ? "-gzip" : "");
  const bool has_it = exchange.head().Find("if-none-match") == tag;
  ResponseHead head{
      .status = has_it ? 304U : 200U, .content_type = std::string(file.type), .headers = {}};
  head.headers.emplace_back("ETag", tag);
  head.headers.emplace_back("Cache-Control", "no-cache");  // A browser asks each time.
  head.headers.emplace_back("Vary", "Accept, Accept-Encoding");
  if (compresses) {
    head.headers.emplace_back("Content-Encoding", "gzip");
  }
  AddSafety(head);
  const std::string_view bytes = compresses ? CompressedPageFile(file) : file.bytes;
  co_await SendWhole(exchange, std::move(head), has_it ? std::string_view() : bytes);
}

// The links stay relative, because a proxy may serve the page below a path.
std::string PageHtmlBelow(std::string_view root) {
  constexpr std::string_view kLink = "\"-/";
  std::string html(kPageHtml);
  for (auto at = html.find(kLink); at != std::string::npos; at = html.find(kLink, at + 1)) {
    html.insert(at + 1, root);
  }
  return html;
}

bool ComesFromGit(const RequestHead& head) {
  return head.Find("User-Agent").starts_with("git/") || !head.Find("Git-Protocol").empty();
}

}  // namespace

bool IsPageFile(std::string_view path) {
  return std::ranges::contains(kFiles, path, &PageFile::path);
}

Awaitable<void> ShowPageFile(Request& /*request*/, Exchange& exchange) {
  const std::string_view target = exchange.head().target();
  const PageFile& file =
      *std::ranges::find(kFiles, target.substr(0, target.find('?')), &PageFile::path);
  if (ComesFromGit(exchange.head())) {  // It has cut a link such as /#/repository/NAME.
    const std::string hint(kCloneUrlHint);
    co_return co_await SendText(exchange, 404, hint);
  }
  const bool compresses = AcceptsGzip(exchange.head().Find("accept-encoding"));
  co_await SendFile(exchange, file, compresses);
}

PageAddress PageAddressOf(const RequestHead& head, std::string_view path) {
  const bool wants_html = head.Find("accept").find("text/html") != std::string_view::npos;
  return head.method() == "GET" && wants_html ? ClassifyPageAddress(path) : PageAddress::kNone;
}

Awaitable<void> SendPage(Exchange& exchange) {
  exchange.notes().service = "page";
  const std::string html = PageHtmlBelow(RelativeRoot(exchange.head()));
  PageFile file = kFiles.front();
  file.bytes = html;
  co_await SendFile(exchange, file, /*compresses=*/false);
}

Awaitable<void> RedirectToExplicitAddress(Exchange& exchange, std::string_view path) {
  exchange.notes().service = "page";
  ResponseHead head{.status = 302, .content_type = "", .headers = {}};
  head.headers.emplace_back("Location", fmt::format(".{}.git", path.substr(path.rfind('/'))));
  return SendWhole(exchange, std::move(head), "");
}

}  // namespace quorate::http
