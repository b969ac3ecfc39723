#include "http_client/http_client.h"

#include <utility>

#include "http_client/internal/transfer.h"

namespace quorate::http_client {
namespace {

Result<Response> Perform(CURL* curl, const ClientOptions& options, const Request& request) {
  internal::Transfer transfer(curl, options, request);
  return transfer.Conclude(curl_easy_perform(curl));
}

}  // namespace

HttpClient::HttpClient(ClientOptions options) : options_(std::move(options)) {
  internal::StartCurl();
}

HttpClient::Handle HttpClient::TakeHandle() {
  const MutexLock lock(mutex_);
  if (idle_.empty()) {
    return {curl_easy_init(), curl_easy_cleanup};
  }
  Handle handle = std::move(idle_.back());
  idle_.pop_back();
  return handle;
}

Result<Response> HttpClient::Send(const Request& request) {
  Handle curl = TakeHandle();
  if (curl == nullptr) {
    return Error(Code::kUnavailable, "libcurl cannot start a request");
  }
  Response response = QUORATE_TRY(Perform(curl.get(), options_, request));
  const MutexLock lock(mutex_);
  idle_.push_back(std::move(curl));
  return response;
}

}  // namespace quorate::http_client
