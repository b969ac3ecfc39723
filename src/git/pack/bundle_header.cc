#include "git/pack/bundle_header.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "git/object/parsed_object.h"

namespace quorate::git {

Status BundleHeaderParser::Feed(std::string_view& input) {
  constexpr std::size_t kBytesMax = 256 << 20;
  constexpr std::size_t kSignatureBytesMax = 16;
  while (!complete_ && !input.empty()) {
    const std::size_t end = input.find('\n');
    const std::string_view part = input.substr(0, end);
    input.remove_prefix(std::min(part.size() + 1, input.size()));
    line_ += part;
    bytes_ += part.size();
    if (bytes_ > kBytesMax || lines_ > kLinesMax) {
      return Error(Code::kResourceExhausted,
                   fmt::format("a bundle may have at most {} references, in {} bytes", kLinesMax,
                               kBytesMax));
    }
    if (end != std::string_view::npos || (lines_ == 0 && line_.size() > kSignatureBytesMax)) {
      QUORATE_TRY(OnLine(std::exchange(line_, {})));
    }
  }
  return Ok();
}

Status BundleHeaderParser::OnLine(std::string_view line) {
  const auto refuse = [](std::string_view why) {
    return Error(Code::kInvalidArgument, fmt::format("the bundle {}", why));
  };
  if (lines_++ == 0) {
    return line == "# v2 git bundle" || line == "# v3 git bundle"
               ? Ok()
               : refuse("does not begin like one");
  }
  if (TakePrefix(line, "@")) {
    const std::optional<ObjectFormat> format =
        TakePrefix(line, "object-format=") ? ParseFormatName(line) : std::nullopt;
    declared_ = format.value_or(declared_);
    return format ? Ok() : refuse("needs a capability that is not supported: " + Printable(line));
  }
  if (declared_ != format_) {
    return refuse(fmt::format("has the object format {}, and the repository {}",
                              FormatName(declared_), FormatName(format_)));
  }
  complete_ = line.empty();
  const bool is_prerequisite = TakePrefix(line, "-");
  const std::optional<ObjectId> id = ObjectId::FromHex(format_, line.substr(0, line.find(' ')));
  if (id && is_prerequisite) {
    header_.prerequisites.push_back(*id);
  } else if (id && line.size() > HexSize(format_) + 1) {
    header_.refs.emplace_back(line.substr(HexSize(format_) + 1), *id);
  } else if (!complete_) {
    return refuse("has a malformed line: " + Printable(line));
  }
  return Ok();
}

}  // namespace quorate::git
