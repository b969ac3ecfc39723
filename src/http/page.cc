#include "http/page.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include "base/percent.h"
#include "cluster/node.h"
#include "git/pack/gzip_parts.h"
#include "http/page_files.h"
#include "http/transport/uri.h"

namespace quorate::http {
namespace {

struct PageFile {
  std::string_view path;
  std::string_view type;
  std::string_view bytes;
};

const std::array<PageFile, 6> kFiles = {{
    {"/", "text/html; charset=utf-8", kPageHtml},
    {"/-/page.css", "text/css; charset=utf-8", kPageCss},
    {"/-/page.js", "text/javascript; charset=utf-8", kPageJs},
    {"/-/browse.js", "text/javascript; charset=utf-8", kBrowseJs},
    {"/-/account.js", "text/javascript; charset=utf-8", kAccountJs},
    {"/-/highlight.js", "text/javascript; charset=utf-8", kHighlightJs},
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

Awaitable<void> SendFile(Exchange& exchange, const PageFile& file) {
  const bool compresses = AcceptsGzip(exchange.head().Find("accept-encoding"));
  const std::string tag =
      fmt::format(R"("{}-{}{}")", service::kAgent, kPageDigest, compresses ? "-gzip" : "");
  const bool has_it = exchange.head().Find("if-none-match") == tag;
  ResponseHead head{
      .status = has_it ? 304U : 200U, .content_type = std::string(file.type), .headers = {}};
  head.headers.emplace_back("ETag", tag);
  head.headers.emplace_back("Cache-Control", "no-cache");  // A browser asks each time.
  head.headers.emplace_back("Vary", "Accept-Encoding");
  if (compresses) {
    head.headers.emplace_back("Content-Encoding", "gzip");
  }
  AddSafety(head);
  const std::string_view bytes = compresses ? CompressedPageFile(file) : file.bytes;
  const Status sent =
      co_await exchange.response().Send(std::move(head), has_it ? std::string_view() : bytes);
  static_cast<void>(sent);  // A client that left needs no answer.
}

}  // namespace

bool IsPageFile(std::string_view path) {
  return std::ranges::find(kFiles, path, &PageFile::path) != kFiles.end();
}

Awaitable<void> ShowPageFile(Request& /*request*/, Exchange& exchange) {
  const std::string_view target = exchange.head().target();
  return SendFile(exchange,
                  *std::ranges::find(kFiles, target.substr(0, target.find('?')), &PageFile::path));
}

Awaitable<bool> RedirectBrowser(Exchange& exchange, std::string_view path) {
  // People paste the URL of a repository into the browser.
  std::string_view name = path.substr(1);
  if (name.ends_with(".git")) {
    name.remove_suffix(4);
  }
  const bool browser = exchange.head().Find("accept").find("text/html") != std::string_view::npos;
  const std::optional<std::string> decoded = PercentDecode(name);
  if (exchange.head().method() != "GET" || !browser || !decoded || path.ends_with("/info/refs") ||
      !cluster::Node::CheckRepositoryName(*decoded)) {
    co_return false;
  }
  // Relative, because a proxy may serve the page below a path.
  std::string place = "./";
  for (auto depth = std::ranges::count(name, '/'); depth > 0; --depth) {
    place += "../";
  }
  place += "#/repository/";
  for (const char c : name) {  // What is escaped stays so.
    place += c == '/' ? "%2F" : std::string(1, c);
  }
  exchange.notes().service = "page";
  ResponseHead head{.status = 302, .content_type = "", .headers = {}};
  head.headers.emplace_back("Location", std::move(place));
  const Status sent = co_await exchange.response().Send(std::move(head), "");
  static_cast<void>(sent);
  co_return true;
}

}  // namespace quorate::http
