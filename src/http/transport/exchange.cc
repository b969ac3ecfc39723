#include "http/transport/exchange.h"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <utility>

#include "http/transport/uri.h"

namespace quorate::http {

std::string_view RequestHead::method() const {
  return message_.method() == beast::http::verb::head ? "GET" : sent_method();
}

std::string_view RequestHead::sent_method() const {
  return FromBeast(message_.method_string());
}

std::string_view RequestHead::target() const {
  return OriginForm(FromBeast(message_.target())).value_or("/");  // The transport has checked it.
}

std::string_view RequestHead::Find(std::string_view name) const {
  const auto found = message_.find(boost::string_view(name.data(), name.size()));
  return found == message_.end() ? std::string_view() : FromBeast(found->value());
}

std::string RequestHead::FindList(std::string_view name) const {
  std::string list;
  for (auto [field, end] = message_.equal_range(boost::string_view(name.data(), name.size()));
       field != end; ++field) {
    list.append(list.empty() ? "" : ",").append(FromBeast(field->value()));
  }
  return list;
}

bool RequestHead::Repeats(std::string_view name) const {
  return message_.count(boost::string_view(name.data(), name.size())) > 1;
}

namespace {

// Calls `on_gone` at the first of several signs that the client left.
struct Watcher {
  void Gone() {
    if (std::exchange(active, false)) {
      on_gone();
    }
  }
  bool active = true;
  std::function<void()> on_gone;
};

class SocketWatch final : public net::GoneWatch {
 public:
  SocketWatch(std::shared_ptr<Watcher> watcher, std::function<void()>& on_abort)
      : watcher_(std::move(watcher)), on_abort_(on_abort) {
    on_abort_ = [watcher = watcher_] { watcher->Gone(); };
  }
  ~SocketWatch() override {
    watcher_->active = false;
    on_abort_ = nullptr;
    cancel_.emit(asio::cancellation_type::all);
  }

  void WatchSocket(net::Stream& stream) {
    stream.socket().async_wait(
        asio::socket_base::wait_read,
        asio::bind_cancellation_slot(cancel_.slot(),
                                     [watcher = watcher_, &stream](const error_code& failed) {
                                       if (watcher->active && (failed || stream.IsClosed())) {
                                         watcher->Gone();
                                       }
                                     }));
  }

 private:
  const std::shared_ptr<Watcher> watcher_;
  std::function<void()>& on_abort_;
  asio::cancellation_signal cancel_;
};

}  // namespace

void Exchange::StopReading() {
  response_.CloseAfterwards();
  stream_.cancel();
}

std::unique_ptr<net::GoneWatch> Exchange::WatchGone(std::function<void()> on_gone) {
  auto watcher = std::make_shared<Watcher>(Watcher{.on_gone = std::move(on_gone)});
  auto watch = std::make_unique<SocketWatch>(std::move(watcher), on_abort_);
  if (buffer_.size() == 0) {  // Otherwise the next request has arrived already.
    watch->WatchSocket(stream_);
  }
  return watch;
}

}  // namespace quorate::http
