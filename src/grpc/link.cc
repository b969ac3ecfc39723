#include "grpc/link.h"

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "net/side_tasks.h"

namespace quorate::grpc {

Awaitable<Status> Link::Run() {
  constexpr std::size_t kReadBytes = 64 << 10;
  error_code failed;  // A Unix socket lacks these options.
  stream_.socket().set_option(asio::ip::tcp::no_delay(true), failed);
  stream_.socket().set_option(asio::socket_base::keep_alive(true), failed);
  stream_.expires_never();
  net::SideTasks writer(stream_.get_executor());
  writer.Start([this] { return KeepWriting(); });
  std::string space(kReadBytes, '\0');
  Status fed;
  for (failed = {}; fed && !failed && !closed_; Flush()) {
    const std::size_t size = co_await stream_.ReadSome(asio::buffer(space), failed);
    fed = closed_ ? Ok() : protocol_.Feed(std::string_view(space).substr(0, size));
  }
  Close();
  co_await writer.Join();
  co_return fed || fed.error().code() == Code::kCancelled ? Ok() : fed;
}

Awaitable<void> Link::KeepWriting() {
  std::string out;
  for (error_code failed; !closed_ && !failed && protocol_.Produce(out); out.clear()) {
    if (!out.empty()) {
      const net::Stream::Pieces pieces = {out, {}, {}};
      co_await stream_.Write(pieces, failed);
    } else if (!protocol_.is_done()) {
      co_await has_output_.Wait();
    } else {
      // A close with unread bytes would reset the connection, and the last answers could be lost.
      stream_.socket().shutdown(asio::socket_base::shutdown_send, failed);
      asio::steady_timer linger(stream_.get_executor());
      for (int pauses = 0; pauses < 20 && !closed_; ++pauses) {
        linger.expires_after(std::chrono::milliseconds(10));
        co_await linger.async_wait(asio::redirect_error(asio::use_awaitable, failed));
      }
      break;
    }
  }
  Close();
}

void Link::Close() {
  closed_ = true;
  stream_.close();
  protocol_.http2().CloseAll();
  Flush();
}

}  // namespace quorate::grpc
