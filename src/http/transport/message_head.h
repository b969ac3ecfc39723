// Reads the head of an HTTP message with Beast's parser.
#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <string_view>

#include "net/asio.h"
#include "net/stream.h"

namespace quorate::http {

namespace beast = boost::beast;

using RequestParser = beast::http::request_parser<beast::http::empty_body>;  // Heads only.

inline std::string_view FromBeast(boost::string_view text) {
  return {text.data(), text.size()};
}

// Reads the head of a request or of an answer. What follows it stays in `buffer`. Fails with the
// errors of the stream and the parser, and with `end_of_stream` if no byte came.
template <bool kIsRequest>
Awaitable<void> ReadMessageHead(net::Stream& stream, beast::flat_buffer& buffer,
                                beast::http::basic_parser<kIsRequest>& parser, error_code& failed);

}  // namespace quorate::http
