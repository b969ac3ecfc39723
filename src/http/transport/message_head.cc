#include "http/transport/message_head.h"

#include <boost/beast/core/read_size.hpp>
#include <boost/beast/http/error.hpp>
#include <cstddef>

namespace quorate::http {

template <bool kIsRequest>
Awaitable<void> ReadMessageHead(net::Stream& stream, beast::flat_buffer& buffer,
                                beast::http::basic_parser<kIsRequest>& parser, error_code& failed) {
  constexpr std::size_t kReadBytesMax = 64 << 10;
  parser.eager(false);
  for (;;) {
    if (buffer.size() > 0) {
      buffer.consume(parser.put(buffer.data(), failed));
      if (failed ? failed != beast::http::error::need_more : parser.is_header_done()) {
        co_return;
      }
    }
    const asio::mutable_buffer space = buffer.prepare(beast::read_size(buffer, kReadBytesMax));
    const std::size_t size = co_await stream.ReadSome(space, failed);
    buffer.commit(size);
    if (failed == asio::error::eof) {
      failed = parser.got_some() ? beast::http::error::partial_message
                                 : beast::http::error::end_of_stream;
    }
    if (failed) {
      co_return;
    }
  }
}

template Awaitable<void> ReadMessageHead(net::Stream&, beast::flat_buffer&,
                                         beast::http::basic_parser<true>&, error_code&);
template Awaitable<void> ReadMessageHead(net::Stream&, beast::flat_buffer&,
                                         beast::http::basic_parser<false>&, error_code&);

}  // namespace quorate::http
