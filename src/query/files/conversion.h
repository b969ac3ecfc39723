// Turns the bytes of a working tree into those of a blob, as `git add` does with Git's default settings and git-lfs.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "query/files/attributes.h"

namespace quorate::query {

// What the attributes of one path ask for, in the order in which it happens.
struct Conversion {
  enum class LineEnds : std::uint8_t { kKeep, kNormalize, kNormalizeInText };

  std::string filter{};  // Only "lfs" has an effect.
  std::string encoding{};
  LineEnds line_ends = LineEnds::kKeep;
  bool collapses_ids = false;

  static Conversion Of(const Attributes::Values& values);
  friend bool operator==(const Conversion&, const Conversion&) = default;
};

struct Converted {
  std::string blob{};
  std::optional<git::LfsPointer> lfs_file{};  // The content must be stored as this file.
};

// Decides, piece by piece, whether `text=auto` takes content for text and finds a CRLF in it.
class CrlfTextDetector {
 public:
  void Feed(std::string_view bytes);
  bool is_text_with_crlf() const;

 private:
  std::uint64_t printable_ = 0;
  std::uint64_t controls_ = 0;
  bool has_crlf_ = false;
  bool is_binary_ = false;
  char last_ = '\n';
};

// `had_crlf` reports is_text_with_crlf() of the file's former blob. kInvalidArgument: the content does not have the
// encoding, and `git add` would fail too.
Result<Converted> ConvertForBlob(const Conversion& conversion, std::string_view content,
                                 const std::function<Result<bool>()>& had_crlf);

}  // namespace quorate::query
