// Reads the input as a chunked body, as one with a length, and as gzip. The result is the same
// wherever the input is cut, an accepted body ends where a second reader of RFC 9112 ends it, and
// what is encoded decodes to the same bytes.
#include <fmt/format.h>
#include <zlib.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/testing/pieces.h"
#include "http/transport/body_framing.h"
#include "http/transport/inflate.h"

namespace quorate::http {
namespace {

struct Body {
  enum class End : std::uint8_t { kFinished, kIncomplete, kMalformed };

  End end = End::kIncomplete;
  std::string content{};
  std::size_t used = 0;  // The next request of the connection begins there.

  friend bool operator==(const Body&, const Body&) = default;
};

Body ReadBody(BodyFraming framing, std::string_view bytes, std::size_t piece_size) {
  Body body;
  for (const std::string& piece : PiecesOf(bytes, piece_size)) {
    std::string_view left = piece;
    while (!left.empty() && !framing.finished()) {
      const Result<std::string_view> content = framing.Next(left);
      if (!content) {
        QUORATE_CHECK(content.error().code() == Code::kInvalidArgument);
        return {.end = Body::End::kMalformed, .content = body.content};
      }
      QUORATE_CHECK(!content->empty() || left.empty() || framing.finished());
      body.content += *content;
    }
    body.used += piece.size() - left.size();
  }
  body.end = framing.finished() ? Body::End::kFinished : Body::End::kIncomplete;
  return body;
}

// A proxy that ends a line at a lone CR or LF must find the same lines.
std::string TakeLine(std::string_view& bytes) {
  std::string line(TakeUntil(bytes, '\n'));
  QUORATE_CHECK(!line.empty() && line.find('\r') == line.size() - 1);
  line.pop_back();
  return line;
}

// The second reader. REQUIRES: `bytes` is exactly one chunked body.
std::string ContentOfChunks(std::string_view bytes) {
  std::string content;
  while (const std::size_t size = std::strtoull(TakeLine(bytes).c_str(), nullptr, 16)) {
    QUORATE_CHECK(size <= bytes.size());
    content += bytes.substr(0, size);
    bytes.remove_prefix(size);
    QUORATE_CHECK(TakeLine(bytes).empty());
  }
  while (!TakeLine(bytes).empty()) {
  }
  QUORATE_CHECK(bytes.empty());
  return content;
}

void CheckFraming(std::string_view input, std::size_t piece_size) {
  const Body body = ReadBody(BodyFraming::Chunked(), input, input.size());
  QUORATE_CHECK(ReadBody(BodyFraming::Chunked(), input, piece_size) == body);
  if (body.end == Body::End::kFinished) {
    QUORATE_CHECK(ContentOfChunks(input.substr(0, body.used)) == body.content);
  }

  std::string chunks;
  for (const std::string& piece : PiecesOf(input, piece_size * piece_size)) {
    chunks += fmt::format("{:x}\r\n{}\r\n", piece.size(), piece);
  }
  chunks += "0\r\n\r\n";
  QUORATE_CHECK((ReadBody(BodyFraming::Chunked(), chunks + "GET", piece_size) ==
                 Body{Body::End::kFinished, std::string(input), chunks.size()}));

  const std::size_t half = input.size() / 2;
  QUORATE_CHECK((ReadBody(BodyFraming::OfLength(half), input, piece_size) ==
                 Body{Body::End::kFinished, std::string(input.substr(0, half)), half}));
}

// Returns nullopt unless `bytes` are complete members.
std::optional<std::string> Gunzip(std::string_view bytes, std::size_t piece_size) {
  Inflater inflater;
  std::string content;
  for (const std::string& piece : PiecesOf(bytes, piece_size)) {
    for (std::string_view left = piece; !left.empty();) {
      const std::size_t before = left.size();
      const Result<std::string_view> decoded = inflater.Next(left);
      if (!decoded) {
        return std::nullopt;
      }
      QUORATE_CHECK(!decoded->empty() || left.size() < before);  // Or the server would spin.
      content += *decoded;
    }
  }
  return inflater.ended() ? std::optional(content) : std::nullopt;
}

std::string Gzip(std::string content) {
  constexpr int kSmallGzipWindow = 9 + 16;
  z_stream z{};
  QUORATE_CHECK(deflateInit2(&z, 1, Z_DEFLATED, kSmallGzipWindow, 1, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string member(deflateBound(&z, content.size()), '\0');
  z.next_in = reinterpret_cast<Bytef*>(content.data());
  z.avail_in = static_cast<uInt>(content.size());
  z.next_out = reinterpret_cast<Bytef*>(member.data());
  z.avail_out = static_cast<uInt>(member.size());
  QUORATE_CHECK(deflate(&z, Z_FINISH) == Z_STREAM_END);
  member.resize(z.total_out);
  deflateEnd(&z);
  return member;
}

void CheckGzip(std::string_view input, std::size_t piece_size) {
  QUORATE_CHECK(Gunzip(input, piece_size) == Gunzip(input, input.size()));
  const std::string content(input);
  const std::string member = Gzip(content);
  QUORATE_CHECK(Gunzip(member + member, piece_size) == content + content);
  QUORATE_CHECK(!Gunzip(member.substr(0, member.size() - 1), member.size()));
}

}  // namespace
}  // namespace quorate::http

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::size_t piece_size = 1 + size % 7 + size / 256;
  quorate::http::CheckFraming(input, piece_size);
  quorate::http::CheckGzip(input, piece_size);
  return 0;
}
