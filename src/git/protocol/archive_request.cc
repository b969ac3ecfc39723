#include "git/protocol/archive_request.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/bytes.h"
#include "git/object/parsed_object.h"
#include "git/protocol/pkt_line.h"

namespace quorate::git {
namespace {

// A list, because Git also takes abbreviations, and gains options.
bool IsHarmlessOption(std::string_view word) {
  constexpr auto kOptions = std::to_array<std::string_view>(
      {"--", "--format", "--prefix", "--mtime", "--list", "-l", "--verbose", "-v"});
  const bool is_level = word.size() == 2 && word[1] >= '0' && word[1] <= '9';
  return is_level || std::ranges::count(kOptions, word.substr(0, word.find('='))) > 0;
}

}  // namespace

Status CheckArchiveRequest(std::string_view request) {
  for (;;) {
    const std::optional<Packet> packet = QUORATE_TRY(TakePacket(request));
    if (packet && packet->kind == Packet::Kind::kFlush && request.empty()) {
      return Ok();
    }
    std::string_view word = packet ? WithoutNewline(packet->payload) : "";
    if (!TakePrefix(word, "argument ") || word.contains('\0')) {
      return Error(Code::kInvalidArgument, "malformed request of git archive");
    }
    // Also after "--", which Git may take for the value of an option.
    if (word.starts_with('-') && !IsHarmlessOption(word)) {
      return Error(Code::kInvalidArgument,
                   "this server does not take the option " + Printable(word, 80));
    }
  }
}

}  // namespace quorate::git
