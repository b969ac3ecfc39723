// Accepted arguments survive a round trip, and the parser accepts nothing that is truncated or has
// extra bytes.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "git/protocol/fetch_arguments.h"
#include "git/protocol/pkt_line.h"

namespace {

using quorate::git::FetchArguments;
using quorate::git::ObjectFormat;
using quorate::git::ObjectId;
using quorate::git::ParseFetchArguments;

std::string Render(const FetchArguments& arguments) {
  std::string out;
  for (const ObjectId& id : arguments.wants) {
    quorate::git::AppendPacket(out, "want " + id.ToHex() + "\n");
  }
  for (const ObjectId& id : arguments.haves) {
    quorate::git::AppendPacket(out, "have " + id.ToHex());
  }
  for (const ObjectId& id : arguments.shallows) {
    quorate::git::AppendPacket(out, "shallow " + id.ToHex());
  }
  if (arguments.depth > 0) {
    quorate::git::AppendPacket(out, "deepen " + std::to_string(arguments.depth));
  }
  if (arguments.done) {
    quorate::git::AppendPacket(out, "done\n");
  }
  if (arguments.no_progress) {
    quorate::git::AppendPacket(out, "no-progress");
  }
  if (arguments.include_tag) {
    quorate::git::AppendPacket(out, "include-tag");
  }
  quorate::git::AppendFlush(out);
  return out;
}

void Check(ObjectFormat format, std::string_view bytes) {
  if (quorate::git::ParseV0Fetch(format, bytes)) {
    QUORATE_CHECK(!quorate::git::ParseV0Fetch(format, bytes.substr(0, bytes.size() - 1)));
    QUORATE_CHECK(!quorate::git::ParseV0Fetch(format, std::string(bytes) + "0"));
  }
  const auto arguments = ParseFetchArguments(format, bytes);
  if (!arguments) {
    return;
  }
  const std::string rendered = Render(*arguments);
  const auto again = ParseFetchArguments(format, rendered);
  QUORATE_CHECK(again.has_value());
  QUORATE_CHECK(Render(*again) == rendered);
  QUORATE_CHECK(!ParseFetchArguments(format, bytes.substr(0, bytes.size() - 1)));
  QUORATE_CHECK(!ParseFetchArguments(format, std::string(bytes) + "0"));
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  Check(ObjectFormat::kSha1, bytes);
  Check(ObjectFormat::kSha256, bytes);
  return 0;
}
