// The parsers of text from a repository take any bytes, and their results keep what their headers promise.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "query/common/glob.h"
#include "query/files/blob.h"
#include "query/files/decoding.h"
#include "query/files/tree.h"
#include "query/history/mailmap.h"
#include "query/history/object_text.h"
#include "query/history/trailers.h"

namespace quorate::query {
namespace {

// The first line is the pattern, and the second the text.
void CheckGlob(std::string_view input) {
  const std::string_view pattern = TakeLine(input).substr(0, 200);
  const std::string_view text = TakeLine(input).substr(0, 200);
  const bool matches = MatchesGlob(pattern, text);
  QUORATE_CHECK(!IsLiteral(pattern) || matches == (pattern == text));
  static_cast<void>(MatchesGlob(pattern, text, {.paths = false, .ignore_case = true}));
  std::string escaped;
  for (const char c : text) {
    escaped += {'\\', c};
  }
  QUORATE_CHECK(MatchesGlob(escaped, text));
  const std::optional<std::string> clean = CleanPath(text);
  QUORATE_CHECK(!clean || CleanPath(*clean) == clean);
}

void CheckMessage(std::string_view input) {
  for (const std::string& line : FindTrailerLines(input)) {
    QUORATE_CHECK(!line.contains('\n'));
  }
  QUORATE_CHECK(SubjectOf(input).find('\n') == std::string::npos);
  const Signed commit = SplitSignedCommit(input);
  QUORATE_CHECK(commit.text.size() + commit.signature.size() <= input.size() + 1);
  static_cast<void>(KindOfSignature(commit.signature));
  const Signed tag = SplitSignedTag(input);
  QUORATE_CHECK(input.starts_with(tag.text + tag.signature));
}

void CheckFiles(std::string_view input) {
  std::string name = "Old";
  std::string email = "old@example.com";
  Mailmap(input, std::nullopt).Apply(name, email);
  QUORATE_CHECK(!name.empty() && !email.empty());
  const std::optional<LfsPointer> pointer = ParseLfsPointer(input);
  QUORATE_CHECK(!pointer || (pointer->digest.size() == 64 && pointer->size >= 0));
  for (const bool is_cut : {false, true}) {
    for (const char* const declared : {"", "Shift_JIS", "UTF-16BE"}) {
      QUORATE_CHECK(IsUtf8(DecodeText(input, declared, is_cut).value_or(DecodedText()).text));
    }
  }
}

}  // namespace
}  // namespace quorate::query

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  quorate::query::CheckGlob(input);
  quorate::query::CheckMessage(input);
  quorate::query::CheckFiles(input);
  return 0;
}
