#include "git/protocol/fetch_arguments.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::git {
namespace {

// Adds the id of `line`, which is `prefix` and an id, to `ids`.
bool TakeId(ObjectFormat format, std::string_view line, std::string_view prefix,
            std::vector<ObjectId>& ids) {
  if (!line.starts_with(prefix)) {
    return false;
  }
  const std::optional<ObjectId> id = ObjectId::FromHex(format, line.substr(prefix.size()));
  if (!id) {
    return false;
  }
  ids.push_back(*id);
  return true;
}

// Git reads a number with a leading zero as octal.
template <class Number>
bool TakeDecimal(std::string_view digits, Number& number) {
  const char* const end = digits.data() + digits.size();
  const auto parsed = std::from_chars(digits.data(), end, number);
  return parsed.ec == std::errc() && parsed.ptr == end && !digits.starts_with('0');
}

bool TakeFilter(std::string_view text, FetchArguments& arguments) {
  if (TakePrefix(text, "blob:limit=")) {
    arguments.filter = FetchFilter::kLargeBlobs;
    return text == "0" || TakeDecimal(text, arguments.large_bytes);
  }
  arguments.filter = text == "tree:0" ? FetchFilter::kTreesAndBlobs : FetchFilter::kBlobs;
  return text == "tree:0" || text == "blob:none";
}

// The lines that describe what the client needs.
bool TakeNeed(ObjectFormat format, std::string_view line, FetchArguments& arguments) {
  if (TakePrefix(line, "filter ")) {
    return arguments.filter == FetchFilter::kNone && TakeFilter(line, arguments);
  }
  if (TakePrefix(line, "deepen ")) {
    return TakeDecimal(line, arguments.depth) && arguments.depth <= kInfiniteDepth;
  }
  return TakeId(format, line, "want ", arguments.wants) ||
         TakeId(format, line, "shallow ", arguments.shallows);
}

// An argument in v2, a capability before.
bool TakeOption(std::string_view word, FetchArguments& arguments) {
  bool* const option = word == "no-progress"       ? &arguments.no_progress
                       : word == "include-tag"     ? &arguments.include_tag
                       : word == "thin-pack"       ? &arguments.thin
                       : word == "ofs-delta"       ? &arguments.offset_deltas
                       : word == "deepen-relative" ? &arguments.is_relative
                                                   : nullptr;
  if (option != nullptr) {
    *option = true;
  }
  return option != nullptr;
}

// Like Git, ignores the capabilities that it does not know.
void TakeCapability(std::string_view word, FetchArguments& arguments) {
  V0Choices& v0 = *arguments.v0;
  if (word == "multi_ack" || word == "multi_ack_detailed") {
    v0.acks = std::max(v0.acks,
                       word == "multi_ack" ? V0Choices::Acks::kMulti : V0Choices::Acks::kDetailed);
  } else if (word == "side-band" || word == "side-band-64k") {
    arguments.band_bytes = std::max(
        arguments.band_bytes, word == "side-band" ? kSmallSidebandBytesMax : kSidebandBytesMax);
  } else if (word == "no-done") {
    v0.no_done = true;
  } else {
    TakeOption(word, arguments);
  }
}

// Passes lines to `take` until it returns false or `bytes` ends. Returns whether a flush ended them.
template <class Take>
bool TakeLines(std::string_view& bytes, const Take& take) {
  for (;;) {
    const Result<std::optional<Packet>> packet = TakePacket(bytes);
    if (!packet || !packet->has_value()) {
      return false;
    }
    if ((*packet)->kind != Packet::Kind::kData || !take(WithoutNewline((*packet)->payload))) {
      return (*packet)->kind == Packet::Kind::kFlush;
    }
  }
}

}  // namespace

std::optional<FetchArguments> ParseFetchArguments(ObjectFormat format, std::string_view bytes) {
  FetchArguments arguments;
  const bool flushed = TakeLines(bytes, [&](std::string_view line) {
    arguments.done = arguments.done || line == "done";
    return line == "done" || TakeId(format, line, "have ", arguments.haves) ||
           TakeOption(line, arguments) || TakeNeed(format, line, arguments);
  });
  return flushed && bytes.empty() ? std::optional(std::move(arguments)) : std::nullopt;
}

std::optional<FetchArguments> ParseV0Fetch(ObjectFormat format, std::string_view bytes) {
  FetchArguments arguments{.band_bytes = 0, .v0 = V0Choices()};
  std::string_view capabilities;
  const bool has_needs = TakeLines(bytes, [&](std::string_view line) {
    if (arguments.wants.empty()) {
      const std::size_t size =
          std::min(line.size(), std::string_view("want ").size() + HexSize(format));
      capabilities = line.substr(size);
      return TakeId(format, line.substr(0, size), "want ", arguments.wants);
    }
    return TakeNeed(format, line, arguments);
  });
  bool may_filter = false;
  while (TakePrefix(capabilities, " ")) {
    const std::string_view word(capabilities.begin(), std::ranges::find(capabilities, ' '));
    may_filter = may_filter || word == "filter";
    TakeCapability(word, arguments);
    capabilities.remove_prefix(word.size());
  }
  if (!has_needs || !capabilities.empty() ||
      (arguments.filter != FetchFilter::kNone && !may_filter)) {
    return std::nullopt;
  }
  arguments.v0->negotiates = !bytes.empty();
  const bool flushed = TakeLines(bytes, [&](std::string_view line) {
    arguments.done = line == "done";
    return TakeId(format, line, "have ", arguments.haves);
  });
  const bool ended = flushed || arguments.done || !arguments.v0->negotiates;
  return ended && bytes.empty() ? std::optional(std::move(arguments)) : std::nullopt;
}

}  // namespace quorate::git
