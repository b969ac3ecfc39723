#include "http/lfs/batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "http/common/json_answers.h"
#include "http/lfs/batch_request.h"
#include "http/lfs/lfs_caller.h"
#include "http/lfs/lfs_route.h"
#include "net/hop.h"
#include "service/lfs/transfers.h"

namespace quorate::http {
namespace {

constexpr std::size_t kBatchBytesMax = 1 << 20;
// Each link repeats the URL, which the client chooses with its path, `Host` and `X-Forwarded-Prefix`.
// The memory that is charged for the body covers a usual one.
constexpr std::size_t kUsualUrlBytes = 512;
constexpr std::size_t kExcessUrlBytesMax = 256 << 10;

// Answers one batch.
class BatchAnswer {
 public:
  BatchAnswer(const Request& request, BatchRequest batch, LfsLinkForm form)
      : request_(request),
        batch_(std::move(batch)),
        uploads_(batch_.operation == "upload"),
        form_(form) {}

  // kResourceExhausted: the disk or a quota has no space for the files.
  Awaitable<Result<Json>> Make() {
    Status status = AuthorizeLfs(request_, batch_.operation);
    if (status) {
      status = co_await FindSizes();
    }
    if (const std::optional<std::uint64_t> bytes = status ? BytesToTransfer() : std::nullopt) {
      status = co_await PrepareLinks(*bytes);
    }
    if (!status) {
      co_return std::move(status).error();
    }
    co_return co_await net::OnPool(request_.services.deps.lfs_bytes, [this] { return Render(); });
  }

 private:
  struct Refusal {
    unsigned code;
    std::string message;
  };

  Awaitable<Status> FindSizes() {
    if (request_.repository == nullptr) {  // The first upload creates it.
      sizes_.resize(batch_.objects.size());
      co_return uploads_
          ? Ok()
          : Status(Error(Code::kNotFound, "there is no repository " + request_.name));
    }
    std::vector<Sha256Digest> ids;
    ids.reserve(batch_.objects.size());
    for (const BatchObject& object : batch_.objects) {
      ids.push_back(object.id.value_or(Sha256Digest()));
    }
    Result<service::LfsSizes> sizes = co_await service::FindLfsSizes(
        request_.services, request_.context, *request_.repository, std::move(ids));
    if (!sizes) {
      co_return std::move(sizes).error();
    }
    sizes_ = *std::move(sizes);
    if (uploads_) {
      co_return co_await net::OnPool(request_.services.deps.lfs_bytes,
                                     [this] { return AskForLostFiles(); });
    }
    co_return Ok();
  }

  // Blocks. The client has a copy that repairs them.
  Status AskForLostFiles() {
    for (std::size_t i = 0; i < sizes_.size(); ++i) {
      const std::optional<Sha256Digest>& id = batch_.objects[i].id;
      if (id && sizes_[i] &&
          service::LacksLfsBytes(request_.services, *request_.repository, *id, *sizes_[i])) {
        lost_bytes_ += batch_.objects[i].size;
        sizes_[i].reset();
      }
    }
    return Ok();
  }

  std::optional<Refusal> RefusalOf(std::size_t index) const {
    const BatchObject& object = batch_.objects[index];
    const std::optional<std::uint64_t>& stored = sizes_[index];
    if (!object.id) {
      return Refusal{422, "`oid` must be a SHA-256 in lower case, and `size` a number of bytes"};
    }
    if (stored && *stored != object.size) {
      return Refusal{422, fmt::format("the file has {} bytes, not {}", *stored, object.size)};
    }
    if (!stored && !uploads_) {
      return Refusal{
          404,
          "the repository lacks this file; `git lfs push --all` sends it from a clone that has it"};
    }
    const Status fits = stored ? Ok() : service::CheckLfsSize(request_.services, object.size);
    return fits ? std::nullopt : std::optional(Refusal{422, fits.error().message()});
  }

  bool NeedsLink(std::size_t index) const {
    return !RefusalOf(index) && sizes_[index].has_value() != uploads_;
  }

  // Nothing: no object gets a link.
  std::optional<std::uint64_t> BytesToTransfer() const {
    std::optional<std::uint64_t> bytes;
    for (std::size_t i = 0; i < sizes_.size(); ++i) {
      if (NeedsLink(i)) {
        bytes = bytes.value_or(0) + batch_.objects[i].size;
      }
    }
    return bytes;
  }

  Awaitable<Status> PrepareLinks(std::uint64_t bytes) {
    if (uploads_) {
      const std::uint64_t added = bytes - std::min(bytes, lost_bytes_);
      Status admitted = co_await service::CheckLfsQuota(request_.services, request_.name,
                                                        request_.repository.get(), added);
      if (admitted) {
        admitted =
            co_await service::AdmitLfsUploads(request_.services, request_.repository.get(), bytes);
      }
      if (!admitted) {
        co_return admitted;
      }
    }
    Result<Json> credential = co_await LfsLinkCredential(request_, batch_.operation, form_);
    if (credential) {
      credential_ = *std::move(credential);
    } else if (!request_.lfs.operation.empty()) {  // Other clients have a password of their own.
      co_return Error(Code::kUnavailable, credential.error().message());
    }
    co_return Ok();
  }

  Json RenderObject(std::size_t index) const {
    const BatchObject& object = batch_.objects[index];
    Json json = {{"oid", object.oid}, {"size", object.size}};
    if (const std::optional<Refusal> refusal = RefusalOf(index)) {
      json["error"] = {{"code", refusal->code}, {"message", refusal->message}};
    } else if (NeedsLink(index)) {
      // With this member and without `Authorization`, git-lfs would repeat a refused request for ever.
      if (!credential_.empty() && form_ == LfsLinkForm::kAuthorization) {
        json["authenticated"] = true;
      }
      Json& link = json["actions"][batch_.operation];
      link["href"] = fmt::format("{}/objects/{}", request_.lfs.url, object.oid);
      link.update(credential_);
    }
    return json;
  }

  Json Render() const {
    Json objects = Json::array();
    for (std::size_t i = 0; i < sizes_.size(); ++i) {
      objects.push_back(RenderObject(i));
    }
    return {{"transfer", "basic"}, {"objects", std::move(objects)}};
  }

  const Request& request_;
  const BatchRequest batch_;
  const bool uploads_;
  const LfsLinkForm form_;
  service::LfsSizes sizes_;       // For each object of the batch.
  std::uint64_t lost_bytes_ = 0;  // Of files that quotas count already.
  Json credential_ = Json::object();
};

}  // namespace

Awaitable<Status> ServeLfsBatch(Request& request, Exchange& exchange) {
  BodyMemory memory{.admission = request.services.admission, .factor = 32};  // Each id gets a link.
  const std::optional<std::string> body = co_await ReadLfsJson(exchange, kBatchBytesMax, &memory);
  if (!body) {
    co_return Ok();
  }
  Result<BatchRequest> batch = co_await net::OnPool(request.services.deps.lfs_bytes,
                                                    [&body] { return ParseBatchRequest(*body); });
  if (!batch) {
    const unsigned status = batch.error().code() == Code::kConflict ? 409 : 422;
    co_await SendLfsMessage(exchange, status, batch.error().message());
    co_return Ok();
  }
  const std::size_t excess = std::max(request.lfs.url.size(), kUsualUrlBytes) - kUsualUrlBytes;
  if (excess > 0 && batch->objects.size() > kExcessUrlBytesMax / excess) {
    const std::string message = fmt::format("with a URL of {} bytes a batch has at most {} objects",
                                            request.lfs.url.size(), kExcessUrlBytesMax / excess);
    co_await SendLfsMessage(exchange, 413, message);
    co_return Ok();
  }
  BatchAnswer answer(request, *std::move(batch), ChooseLfsLinkForm(request, exchange));
  const Result<Json> json = co_await answer.Make();
  if (json) {
    co_await SendLfsJson(exchange, 200, *json);
  } else if (json.error().code() == Code::kResourceExhausted) {
    co_await SendLfsMessage(exchange, 507, json.error().message());  // git-lfs shows the message.
  } else {
    co_return json.error();
  }
  co_return Ok();
}

}  // namespace quorate::http
