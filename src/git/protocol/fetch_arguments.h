// The fetches that a server can answer without `git upload-pack`, in all versions of the protocol.
//
//   v2 arguments = *(want | have | shallow | deepen | filter | option) flush
//   v0 request   = want-with-capabilities *(want | shallow | deepen | filter) flush
//                  [*have (flush | "done")]
//   filter       = "filter " ("blob:none" | "blob:limit=" number | "tree:0")
//   option       = "done" | "thin-pack" | "ofs-delta" | "no-progress" | "include-tag" | "deepen-relative"
//
// Other arguments (a depth by date or by excluded references, other filters, references
// by name) and malformed ones are not parsed here: Git answers both, with its own messages.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "git/object/object_id.h"
#include "git/protocol/pkt_line.h"

namespace quorate::git {

// What only a request of protocol v0 or v1 chooses.
struct V0Choices {
  enum class Acks : std::uint8_t { kSingle, kMulti, kDetailed };

  Acks acks = Acks::kSingle;
  bool no_done = false;  // The pack may follow as soon as the server is ready.
  bool negotiates =
      false;  // Otherwise the request ends after the wants, and asks only for the shallow commits.
};

// What a partial clone leaves out, unless the client wants it by name.
enum class FetchFilter : std::uint8_t { kNone, kLargeBlobs, kBlobs, kTreesAndBlobs };

// The depth with which `--unshallow` asks for the whole history.
inline constexpr std::uint32_t kInfiniteDepth = 0x7fffffff;

struct FetchArguments {
  std::vector<ObjectId> wants{};     // In the client's order, repeated as often as it did.
  std::vector<ObjectId> haves{};     // Likewise.
  std::vector<ObjectId> shallows{};  // Commits whose parents the client lacks.
  std::uint32_t depth = 0;           // 0: the client sets none.
  bool is_relative = false;          // The depth counts from the parents of `shallows`.
  bool done = false;                 // The client wants the pack without further negotiation.
  bool no_progress = false;
  bool include_tag = false;  // The client also wants the tags of the objects that it gets.
  bool thin = false;         // Deltas may build on objects that the client has.
  bool offset_deltas = false;
  FetchFilter filter = FetchFilter::kNone;
  std::uint64_t large_bytes = 0;  // For kLargeBlobs: the smallest size that is left out.
  std::size_t band_bytes =
      kSidebandBytesMax;  // Of the pack in one packet. 0: the pack has no packets.
  std::optional<V0Choices> v0{};
};

// Both return nullopt if the bytes are incomplete or contain any other packet. For v2 they are
// everything after the delimiter of the request's head, for v0 and v1 the whole stateless request.
std::optional<FetchArguments> ParseFetchArguments(ObjectFormat format, std::string_view bytes);
std::optional<FetchArguments> ParseV0Fetch(ObjectFormat format, std::string_view bytes);

}  // namespace quorate::git
