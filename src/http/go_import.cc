#include "http/go_import.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "http/common/identity.h"
#include "http/common/server_url.h"
#include "http/common/text_answers.h"
#include "http_client/url.h"
#include "service/authorize.h"

namespace quorate::http {
namespace {

constexpr std::size_t kImportPathBytesMax = 1024;

// Go allows few characters in the path of a module, and none of them has a meaning in HTML.
bool IsImportText(std::string_view text) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~+/:[]";
  return text.size() <= kImportPathBytesMax &&
         text.find_first_not_of(kAllowed) == std::string_view::npos;
}

std::string_view FindRoot(const cluster::Metadata& metadata, const service::RequestContext& context,
                          std::string_view path) {
  for (std::size_t end = path.size(); end != std::string_view::npos && end > 0;
       end = path.rfind('/', end - 1)) {
    const std::string name(path.substr(0, end));
    if (metadata.catalog.Knows(name) &&
        service::Authorize(metadata.access, context, service::Action::kRead, name)) {
      return path.substr(0, end);
    }
  }
  const std::size_t first = path.find('/');
  return first == std::string_view::npos ? path : path.substr(0, path.find('/', first + 1));
}

}  // namespace

Awaitable<void> SendGoImport(const Frontend& frontend, Exchange& exchange, std::string_view path) {
  exchange.notes().service = "page";
  const std::string url = frontend.options.url.empty()
                              ? RequestedUrl(frontend.options, exchange.head())
                              : frontend.options.url;
  const http_client::HttpUrl server = http_client::SplitHttpUrl(url);
  if (server.authority.empty() || !IsImportText(url) || !IsImportText(path)) {
    co_return co_await SendText(exchange, 400, "this is not a Go import path");
  }
  const std::string no_repository;
  const Result<service::RequestContext> context =
      co_await Identify(frontend, exchange, service::Action::kListRepositories, no_repository);
  if (!context) {
    co_return co_await SendError(exchange, context.error());
  }
  const std::string_view root =
      FindRoot(frontend.services.deps.node.metadata(), *context, path.substr(1));
  const std::string page = fmt::format(
      R"(<!doctype html><html><head><meta name="go-import" content="{0}/{2} git {1}/{2}.git"></head></html>)"
      "\n",
      server.authority + server.path, url, root);
  ResponseHead head;
  head.content_type = "text/html; charset=utf-8";
  head.headers.emplace_back("Cache-Control", "no-store");
  co_await SendWhole(exchange, std::move(head), page);
}

}  // namespace quorate::http
