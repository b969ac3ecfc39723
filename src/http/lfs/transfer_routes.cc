#include "http/lfs/transfer_routes.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "http/common/text_answers.h"
#include "http/lfs/byte_range.h"
#include "http/lfs/lfs_caller.h"
#include "http/lfs/lfs_route.h"
#include "http/transport/response_writer.h"
#include "http/transport/uri.h"
#include "service/lfs/transfers.h"
#include "service/push/first_push.h"

namespace quorate::http {
namespace {

// Returns the id in the path.
Result<Sha256Digest> AuthorizeTransfer(const Request& request, std::string_view operation) {
  QUORATE_TRY(AuthorizeLfs(request, operation));
  const std::optional<Sha256Digest> id = git::ParseLfsId(request.arguments.front());
  if (!id) {
    return Error(Code::kInvalidArgument, "the id of an LFS file is a SHA-256 in lower case");
  }
  return *id;
}

Awaitable<Result<std::uint64_t>> FindSizeOfDownload(const Request& request,
                                                    const Sha256Digest& id) {
  std::vector<Sha256Digest> ids(1, id);
  const Result<service::LfsSizes> sizes = co_await service::FindLfsSizes(
      request.services, request.context, *request.repository, std::move(ids));
  if (!sizes || !sizes->front()) {
    co_return sizes ? Error(Code::kNotFound, "the repository lacks this file") : sizes.error();
  }
  co_return *sizes->front();
}

std::string EntityTagOf(const Sha256Digest& id) {
  return fmt::format("\"{}\"", id.ToHex());
}

ResponseHead HeadOfDownload(const Sha256Digest& id, std::uint64_t size,
                            const std::optional<ByteRange>& range) {
  ResponseHead head{.status = range ? 206U : 200U,
                    .content_type = "application/octet-stream",
                    .headers = {{"Accept-Ranges", "bytes"},
                                {"ETag", EntityTagOf(id)},
                                {"X-Content-Type-Options", "nosniff"},
                                {"X-Accel-Buffering", "no"}}};
  if (range) {
    head.headers.emplace_back("Content-Range", ContentRange(*range, size));
  }
  return head;
}

// Starts the answer after the first piece was read, so that an unreadable file gets a status of its own.
Awaitable<Status> SendLfsBytes(Exchange& exchange, service::LfsDownload& download,
                               ResponseHead head, ByteRange range) {
  ResponseWriter& response = exchange.response();
  const std::uint64_t end = exchange.head().sent_method() == "HEAD" ? range.begin : range.end;
  std::uint64_t offset = range.begin;
  do {
    Result<std::string> piece = std::string();
    if (offset < end) {
      piece = co_await download.Read(offset, end);
    }
    if (!piece) {
      co_return std::move(piece).error();
    }
    if (!response.started()) {
      response.StartSized(head, range.end - range.begin);
    }
    Status sent = co_await response.Write(*piece);
    if (!sent) {
      co_return sent;
    }
    offset += piece->size();
  } while (offset < end);
  co_return co_await response.Finish();
}

Awaitable<Status> SendLfsFile(const Request& request, Exchange& exchange, const Sha256Digest& id) {
  const Result<std::uint64_t> size = co_await FindSizeOfDownload(request, id);
  if (!size) {
    co_return size.error();
  }
  if (FailsIfMatch(exchange.head(), EntityTagOf(id))) {
    co_await SendLfsMessage(exchange, 412, "If-Match does not name the ETag of the file");
    co_return Ok();
  }
  const std::optional<ByteRange> range = RequestedRange(exchange.head(), EntityTagOf(id), *size);
  if (range && range->begin == range->end) {
    exchange.response().AddHeader("Content-Range", ContentRange(*range, *size));
    co_await SendLfsMessage(exchange, 416, "the range is beyond the end of the file");
    co_return Ok();
  }
  // A link is signed for GET. A page may load files only from its own server. A mirror sends no agent, and follows no redirect.
  if (exchange.head().sent_method() == "GET" && exchange.head().Find("sec-fetch-mode").empty() &&
      !exchange.head().Find("user-agent").empty()) {
    if (const std::optional<std::string> link =
            co_await service::FindLfsLink(request.services, *request.repository, id)) {
      ResponseHead redirect{.status = 307, .content_type = "", .headers = {{"Location", *link}}};
      co_await SendWhole(exchange, std::move(redirect), "");
      co_return Ok();
    }
  }
  Result<service::LfsDownload> download = co_await service::LfsDownload::Open(
      request.services, *request.repository, id, *size, exchange.client());
  if (!download) {
    co_return download.error();
  }
  ResponseHead head = HeadOfDownload(id, *size, range);
  const ByteRange wanted = range.value_or(ByteRange{.begin = 0, .end = *size});
  co_return co_await SendLfsBytes(exchange, *download, std::move(head), wanted);
}

Awaitable<Status> StoreLfsFile(const Request& request, Exchange& exchange, const Sha256Digest& id,
                               std::optional<std::uint64_t> size) {
  Status admitted = co_await service::AdmitLfsUploads(request.services, request.repository.get(),
                                                      size.value_or(0));
  if (!admitted) {
    co_return admitted;
  }
  const service::LfsUpload upload{
      .id = id, .size = size, .client = exchange.client(), .read = [&exchange] {
        return exchange.body().Read();
      }};
  exchange.body().LimitBytes(request.services.options.lfs_file_bytes_max);
  co_return co_await service::ReceiveLfsFile(request.services, request.context, *request.repository,
                                             upload);
}

}  // namespace

Awaitable<Status> ServeLfsDownload(Request& request, Exchange& exchange) {
  const Result<Sha256Digest> id = AuthorizeTransfer(request, "download");
  if (!id) {
    co_return id.error();
  }
  const Status sent = co_await SendLfsFile(request, exchange, *id);
  if (!sent && sent.error().code() != Code::kCancelled && sent.error().code() != Code::kNotFound) {
    request.services.deps.logger.Warn(
        "LFS file not sent",
        {{"repository", request.name}, {"id", id->ToHex()}, {"reason", sent.error().message()}});
  }
  co_return sent;
}

Awaitable<Status> ServeLfsUpload(Request& request, Exchange& exchange) {
  const Result<Sha256Digest> id = AuthorizeTransfer(request, "upload");
  if (!id) {
    co_return id.error();
  }
  const std::optional<std::uint64_t> size = ParseNumber(exchange.head().Find("content-length"));
  if (const Status fits = service::CheckLfsSize(request.services, size.value_or(0)); !fits) {
    co_await SendLfsMessage(exchange, 413, fits.error().message());
    co_return Ok();
  }
  if (request.repository == nullptr) {
    // git-lfs does not name the object format. The push that follows changes it if necessary.
    Result<service::RepositoryHandle> made = co_await service::CreateForPush(
        request.services, request.context, request.name, git::ObjectFormat::kSha1);
    if (!made ||
        (*made)->name() != request.name) {  // Another repository has had the name meanwhile.
      co_return made ? Error(Code::kUnavailable, request.name + " has just been renamed; try again")
                     : made.error();
    }
    request.repository = *std::move(made);
  }
  Status stored = co_await StoreLfsFile(request, exchange, *id, size);
  if (stored) {
    ResponseHead head;
    co_await SendWhole(exchange, std::move(head), "");
    co_return Ok();
  }
  co_await service::ReleaseUnchanged(request.services, std::move(request.repository));
  if (stored.error().code() != Code::kResourceExhausted) {
    co_return stored;
  }
  // A chunked body has not announced its size.
  const bool too_large = !service::CheckLfsSize(request.services, exchange.body().bytes());
  co_await SendLfsMessage(exchange, too_large ? 413 : 507, stored.error().message());
  co_return Ok();
}

}  // namespace quorate::http
