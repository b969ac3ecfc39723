// Transfer: one request on a handle of libcurl.
#pragma once

#include <curl/curl.h>
#include <fmt/format.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/catch_exceptions.h"
#include "base/stale_answer.h"
#include "http_client/authorities.h"
#include "http_client/cut_answer.h"
#include "http_client/http_client.h"
#include "http_client/internal/address_text.h"

namespace quorate::http_client::internal {

// Once, before any thread makes a handle.
inline void StartCurl() {
  [[maybe_unused]] static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
}

// libcurl calls the static functions.
class Transfer {
 public:
  Transfer(CURL* curl, const ClientOptions& options, const Request& request)
      : curl_(curl), options_(options), request_(request) {
    SetLimits();
    SetAuthorities();
    SetRoute();
    SetRequest();
    SetCallbacks();
  }
  // The handle keeps its connections, and forgets the pointers to this object.
  ~Transfer() {
    curl_easy_reset(curl_);
    curl_slist_free_all(headers_);
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // `done` is how libcurl has ended the transfer.
  Result<Response> Conclude(CURLcode done) {
    QUORATE_TRY(taken_);
    if (done != CURLE_OK && refused_ && !permitted_) {
      return Error(Code::kPermissionDenied, "no address of the host may be called");
    }
    if (done != CURLE_OK) {
      Error error(Code::kUnavailable,
                  reason_[0] != '\0' ? reason_.data() : curl_easy_strerror(done));
      if (done == CURLE_PARTIAL_FILE || done == CURLE_HTTP2_STREAM) {
        return std::move(error).WithDetail(std::make_shared<CutAnswer>());
      }
      return std::move(error).WithDetail(
          done == CURLE_COULDNT_CONNECT ? std::make_shared<ConnectFailure>() : nullptr);
    }
    ReadStatus();
    ReadHeaders();
    return std::move(response_);
  }

 private:
  template <class Value>
  void Set(CURLoption option, Value value) {
    curl_easy_setopt(curl_, option, value);
  }

  void SetLimits() {
    Set(CURLOPT_NOSIGNAL, 1L);
    Set(CURLOPT_TIMEOUT_MS, static_cast<long>(options_.timeout.count()));
    Set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(options_.connect_timeout.count()));
    Set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    Set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(options_.idle_timeout.count()));
  }

  void SetAuthorities() {
    const Authorities trusted =
        options_.ca_file.empty() ? Authorities::OfProcess() : Authorities{options_.ca_file, ""};
    if (!trusted.file.empty()) {
      Set(CURLOPT_CAINFO, trusted.file.c_str());
    }
    if (!trusted.directory.empty()) {
      Set(CURLOPT_CAPATH, trusted.directory.c_str());
    }
  }

  void SetRoute() {
    Set(CURLOPT_PROTOCOLS_STR, options_.https_only ? "https" : "http,https");
    if (!options_.unix_socket.empty()) {
      Set(CURLOPT_UNIX_SOCKET_PATH, options_.unix_socket.c_str());
    }
    if (!options_.proxy.empty()) {
      Set(CURLOPT_PROXY, options_.proxy.c_str());
      Set(CURLOPT_NOPROXY, "");  // The environment has no say.
    } else if (!options_.use_proxy || options_.may_connect) {
      Set(CURLOPT_PROXY, "");
    }
  }

  void SetRequest() {
    Set(CURLOPT_URL, request_.url.c_str());
    Set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    Set(CURLOPT_USERAGENT, "quorate");
    for (const std::string& header : request_.headers) {
      headers_ = curl_slist_append(headers_, header.c_str());
    }
    Set(CURLOPT_HTTPHEADER, headers_);
    if (request_.body) {
      Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body->size()));
      // With a null pointer, libcurl would read the body from standard input.
      Set(CURLOPT_POSTFIELDS, request_.body->empty() ? "" : request_.body->data());
    }
    if (const BodySource* const source = request_.source) {
      Set(CURLOPT_UPLOAD, 1L);
      Set(CURLOPT_READFUNCTION, OnUpload);
      Set(CURLOPT_READDATA, static_cast<void*>(this));
      Set(CURLOPT_INFILESIZE_LARGE, source->size ? static_cast<curl_off_t>(*source->size) : -1);
      Set(CURLOPT_LOW_SPEED_LIMIT, 0L);
    }
    if (request_.end_byte > 0) {
      Set(CURLOPT_RANGE, fmt::format("{}-{}", request_.from_byte, request_.end_byte - 1).c_str());
    } else if (request_.from_byte > 0) {
      Set(CURLOPT_RANGE, fmt::format("{}-", request_.from_byte).c_str());
    }
    if (const std::optional<AwsSigning>& aws = request_.aws) {
      Set(CURLOPT_AWS_SIGV4, fmt::format("aws:amz:{}:{}", aws->region, aws->service).c_str());
      Set(CURLOPT_USERNAME, aws->key_id.c_str());
      Set(CURLOPT_PASSWORD, aws->secret.c_str());
    }
  }

  void SetCallbacks() {
    void* const self = this;
    Set(CURLOPT_ERRORBUFFER, reason_.data());
    Set(CURLOPT_WRITEFUNCTION, OnBody);
    Set(CURLOPT_WRITEDATA, self);
    Set(CURLOPT_OPENSOCKETFUNCTION, OnOpenSocket);
    Set(CURLOPT_OPENSOCKETDATA, self);
    Set(CURLOPT_XFERINFOFUNCTION, OnProgress);
    Set(CURLOPT_XFERINFODATA, self);
    Set(CURLOPT_NOPROGRESS, 0L);
  }

  void ReadStatus() {
    long status = 0;
    curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &status);
    response_.status = static_cast<int>(status);
  }

  void ReadHeaders() {
    curl_off_t seconds = 0;
    curl_easy_getinfo(curl_, CURLINFO_RETRY_AFTER, &seconds);
    response_.retry_after = std::chrono::seconds(seconds);
    const char* location = nullptr;
    curl_easy_getinfo(curl_, CURLINFO_REDIRECT_URL, &location);
    response_.location = location == nullptr ? "" : location;
    curl_header* etag = nullptr;
    if (curl_easy_header(curl_, "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK) {
      response_.etag = etag->value;
    }
    curl_header* stale = nullptr;
    if (curl_easy_header(curl_, std::string(kStaleHeader).c_str(), 0, CURLH_HEADER, -1, &stale) ==
        CURLHE_OK) {
      response_.stale_age = ParseStaleAge(stale->value);
    }
    curl_header* date = nullptr;
    if (curl_easy_header(curl_, "Date", 0, CURLH_HEADER, -1, &date) == CURLHE_OK) {
      if (const std::chrono::seconds since(curl_getdate(date->value, nullptr));
          since.count() >= 0) {
        response_.date = std::chrono::sys_seconds(since);
      }
    }
  }

  Status TakeBody(std::string_view bytes) {
    if (options_.drop_body) {
      return Ok();
    }
    ReadStatus();
    constexpr int kPartialContent = 206;
    if (response_.ok() && request_.from_byte > 0 && response_.status != kPartialContent) {
      return Error(Code::kUnavailable, "the server cannot continue an answer that broke off");
    }
    if (response_.ok() && request_.sink) {
      return request_.sink(bytes);
    }
    const std::size_t space = options_.body_bytes_max - response_.body.size();
    if (response_.ok() && bytes.size() > space) {
      return Error(Code::kResourceExhausted,
                   fmt::format("the answer is larger than {} bytes", options_.body_bytes_max));
    }
    response_.body += bytes.substr(0, space);
    return Ok();
  }

  // Another result than the number of bytes ends the transfer. An exception must not pass through libcurl.
  static std::size_t OnBody(const char* bytes, std::size_t one, std::size_t count, void* self) {
    auto& transfer = *static_cast<Transfer*>(self);
    transfer.taken_ = CatchExceptions([&] { return transfer.TakeBody({bytes, one * count}); });
    return transfer.taken_ ? one * count : 0;
  }

  static std::size_t OnUpload(char* bytes, std::size_t one, std::size_t count, void* self) {
    auto& transfer = *static_cast<Transfer*>(self);
    if (transfer.unsent_.empty()) {
      Result<std::string> next = CatchExceptions(transfer.request_.source->next);
      if (!next) {
        transfer.taken_ = std::move(next).error();
        return CURL_READFUNC_ABORT;
      }
      transfer.piece_ = *std::move(next);
      transfer.unsent_ = transfer.piece_;
    }
    const std::size_t given = transfer.unsent_.copy(bytes, one * count);
    transfer.unsent_.remove_prefix(given);
    return given;
  }

  // After a refusal, libcurl tries the next address of the host.
  static curl_socket_t OnOpenSocket(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
    auto& transfer = *static_cast<Transfer*>(self);
    if (const auto& may_connect = transfer.options_.may_connect) {
      const std::string text = AddressText(&address->addr);
      if (text.empty() || !may_connect(text)) {
        transfer.refused_ = true;
        return CURL_SOCKET_BAD;
      }
    }
    transfer.permitted_ = true;
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }

  // Another result than 0 ends the transfer.
  static int OnProgress(void* self, curl_off_t, curl_off_t got, curl_off_t, curl_off_t sent) {
    auto& transfer = *static_cast<Transfer*>(self);
    const Request& request = transfer.request_;
    const auto now = std::chrono::steady_clock::now();
    if (std::exchange(transfer.moved_, got + sent) != got + sent) {
      transfer.moved_at_ = now;
    }
    if (request.source != nullptr && now - transfer.moved_at_ > request.source->silence_max) {
      transfer.taken_ = Error(Code::kUnavailable, "the server has stopped answering");
    }
    return !transfer.taken_ || (request.cancelled && request.cancelled()) ? 1 : 0;
  }

  CURL* const curl_;
  const ClientOptions& options_;
  const Request& request_;
  curl_slist* headers_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> reason_{};
  Response response_;
  Status taken_;             // The failure of a callback.
  std::string piece_;        // From the request's source.
  std::string_view unsent_;  // The end of `piece_`.
  curl_off_t moved_ = 0;     // Bytes in both directions.
  std::chrono::steady_clock::time_point moved_at_ = std::chrono::steady_clock::now();
  bool refused_ = false;    // At least one address.
  bool permitted_ = false;  // At least one address.
};

}  // namespace quorate::http_client::internal
