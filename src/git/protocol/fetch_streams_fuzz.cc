// The header of a bundle and the conversation of a fetch have the same result wherever the input is cut.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/testing/pieces.h"
#include "git/pack/bundle_header.h"
#include "git/protocol/fetch_conversation.h"

namespace quorate::git {
namespace {

std::string ReadBundle(std::string_view stream, std::size_t piece_size, ObjectFormat format) {
  BundleHeaderParser parser(format);
  std::string result;
  for (const std::string& piece : PiecesOf(stream, piece_size)) {
    std::string_view input = piece;
    if (!parser.Feed(input)) {
      return "error";
    }
    QUORATE_CHECK(input.empty() || parser.complete());
    result += input;
  }
  for (const ObjectId& id : parser.header().prerequisites) {
    result += id.raw();
  }
  for (const auto& [name, id] : parser.header().refs) {
    result.append(name).append(id.raw());
  }
  return result + (parser.complete() ? " end" : " truncated");
}

std::string Converse(std::string_view stream, std::size_t piece_size, bool is_v2) {
  constexpr std::size_t kBytesMax = 300;
  FetchConversation conversation(is_v2, kBytesMax);
  std::string result;
  for (const std::string& piece : PiecesOf(stream, piece_size)) {
    for (std::string_view input = piece; !input.empty() && !conversation.ended();) {
      const auto request = conversation.Take(input);
      if (!request) {
        return result + " error";
      }
      if (*request) {
        QUORATE_CHECK((*request)->size() <= kBytesMax);
        // The request is a well-formed answer, too.
        result.append(**request).append("|").append(conversation.Pass(**request).value());
      }
    }
  }
  return result + (conversation.ended() ? " end" : " truncated");
}

std::string ReadAll(std::string_view stream, std::size_t piece_size) {
  return ReadBundle(stream, piece_size, ObjectFormat::kSha1) +
         ReadBundle(stream, piece_size, ObjectFormat::kSha256) +
         Converse(stream, piece_size, /*is_v2=*/false) +
         Converse(stream, piece_size, /*is_v2=*/true);
}

}  // namespace
}  // namespace quorate::git

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view stream(reinterpret_cast<const char*>(data), size);
  const std::string whole = quorate::git::ReadAll(stream, size + 1);
  QUORATE_CHECK(quorate::git::ReadAll(stream, 1) == whole);
  QUORATE_CHECK(quorate::git::ReadAll(stream, 5) == whole);
  return 0;
}
