#include "http_client/async_client.h"

#include <pthread.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/mutex.h"
#include "http_client/internal/transfer.h"

namespace quorate::http_client {

class AsyncClient::Loop {
 public:
  explicit Loop(ClientOptions options) : options_(std::move(options)) {
    internal::StartCurl();
    multi_ = curl_multi_init();
    QUORATE_CHECK(multi_ != nullptr);
    thread_ = std::thread([this] { Run(); });
  }
  ~Loop() {
    Stop();
    curl_multi_cleanup(multi_);
  }
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  void Add(AsyncRequest request, Done done) {
    auto job = std::make_unique<Job>(std::move(request), std::move(done));
    {
      const MutexLock lock(mutex_);
      if (!stopping_ && job->curl != nullptr) {
        added_.push_back(std::move(job));
        curl_multi_wakeup(multi_);
        return;
      }
    }
    std::move(job->done)(Stopped());
  }

  void Stop() {
    {
      const MutexLock lock(mutex_);
      stopping_ = true;
    }
    curl_multi_wakeup(multi_);
    if (thread_.joinable()) {
      thread_.join();
    }
  }

 private:
  struct Job {
    Job(AsyncRequest its_request, Done its_done)
        : body(std::move(its_request.body)),
          request{.method = "POST",
                  .url = std::move(its_request.url),
                  .headers = std::move(its_request.headers),
                  .body = body},
          done(std::move(its_done)) {}

    const std::string body;
    const Request request;
    Done done;
    std::unique_ptr<void, void (*)(void*)> curl{curl_easy_init(), curl_easy_cleanup};
    std::optional<internal::Transfer> transfer;
  };

  static Error Stopped() { return Error(Code::kUnavailable, "the server is stopping"); }

  void Run() {
    constexpr int kPollMilliseconds = 10'000;
    pthread_setname_np(pthread_self(), "http-client");
    while (BeginAdded()) {
      int count = 0;
      curl_multi_perform(multi_, &count);
      while (const CURLMsg* const message = curl_multi_info_read(multi_, &count)) {
        End(message->easy_handle, message->data.result);
      }
      curl_multi_poll(multi_, nullptr, 0, kPollMilliseconds, nullptr);
    }
    while (!running_.empty()) {
      End(running_.begin()->first, CURLE_ABORTED_BY_CALLBACK);
    }
  }

  // Returns false if the loop must end.
  bool BeginAdded() {
    const MutexLock lock(mutex_);
    for (std::unique_ptr<Job>& job : std::exchange(added_, {})) {
      CURL* const curl = job->curl.get();
      job->transfer.emplace(curl, options_, job->request);
      curl_multi_add_handle(multi_, curl);
      running_.emplace(curl, std::move(job));
    }
    return !stopping_;
  }

  void End(CURL* curl, CURLcode code) {
    const std::unique_ptr<Job> job = std::move(running_.extract(curl).mapped());
    curl_multi_remove_handle(multi_, curl);
    Result<Response> response = job->transfer->Conclude(code);
    long sent = 0;
    curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &sent);
    // libcurl tries a new connection if a kept one turns out to be closed.
    const bool connected = code != CURLE_COULDNT_CONNECT && code != CURLE_COULDNT_RESOLVE_HOST;
    if (!response && response.error().code() == Code::kUnavailable && sent > 0 && connected) {
      response = Error(Code::kOutcomeUnknown, response.error().message());
    }
    std::move(job->done)(std::move(response));
  }

  const ClientOptions options_;
  CURLM* multi_ = nullptr;
  std::map<CURL*, std::unique_ptr<Job>> running_;  // Used by the thread alone.
  Mutex mutex_;
  std::vector<std::unique_ptr<Job>> added_ QUORATE_GUARDED_BY(mutex_);
  bool stopping_ QUORATE_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

AsyncClient::AsyncClient(ClientOptions options)
    : loop_(std::make_unique<Loop>(std::move(options))) {
}

AsyncClient::~AsyncClient() = default;

void AsyncClient::Send(AsyncRequest request, Done done) {
  loop_->Add(std::move(request), std::move(done));
}

void AsyncClient::Stop() {
  loop_->Stop();
}

}  // namespace quorate::http_client
