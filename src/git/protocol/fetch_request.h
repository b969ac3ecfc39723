// The head of a protocol v2 request, and the arguments of ls-refs.
//
//   request = "command=" name *capability (delimiter *argument flush | flush)
//
// Pure and incremental, bounded by limits. The parser keeps the bytes of the head, because for
// fetch and object-info a `git upload-pack` child may have to read the whole request.
//
// Requests of v0 and v1 are passed on unread, except for their first packet (UploadRequestProbe).
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/protocol/pkt_line.h"

namespace quorate::git {

enum class V2Command : std::uint8_t { kNone, kLsRefs, kFetch, kObjectInfo };

struct V2RequestHead {
  V2Command command = V2Command::kNone;  // kNone: only a flush, which ends the conversation.
  bool has_arguments = false;  // The head ended with a delimiter. Arguments and a flush follow.
  std::string agent{};         // Both sanitised.
  std::string session_id{};
};

class V2RequestParser {
 public:
  explicit V2RequestParser(ObjectFormat format) : format_(format) {}

  // Consumes bytes from the front of `input` until the head is complete. The rest of `input` is
  // then the arguments.
  //   kInvalidArgument     not a v2 request, an unknown command or capability, or another object
  //                        format
  //   kResourceExhausted   the head is longer than 64 KiB
  // The message fits into an ERR packet. After an error the parser cannot be used again.
  Status Feed(std::string_view& input);

  bool complete() const { return complete_; }
  // The body has ended. kInvalidArgument: the head is incomplete. An empty body is a request with
  // kNone.
  Status Finish();

  const V2RequestHead& head() const { return head_; }
  // All bytes used so far.
  const std::string& bytes() const { return bytes_; }

 private:
  Status OnPacket(const Packet& packet);
  Status OnLine(std::string_view line);
  Status OnCommand(std::string_view name);
  Status OnEnd();

  const ObjectFormat format_;
  PktLineDecoder decoder_;
  bool complete_ = false;
  bool seen_line_ = false;
  ObjectFormat client_format_ = ObjectFormat::kSha1;  // The default if the client names no format.
  V2RequestHead head_;
  std::string bytes_;
};

struct LsRefsRequest {
  bool peel = false;
  bool symrefs = false;
  bool unborn = false;
  std::vector<std::string> prefixes{};  // Empty: every reference.
};

// If a request has more prefixes than this, the server ignores them and sends all references, which
// the client filters.
inline constexpr std::size_t kRefPrefixesMax = 65536;

// Returns the prefixes sorted, without those that another prefix covers. They are disjoint ranges
// of the reference store, in its order. {""} if the request has no prefixes.
std::vector<std::string> MergedPrefixes(const LsRefsRequest& request);

class LsRefsParser {
 public:
  // As V2RequestParser::Feed; begins after the head's delimiter. At most 16 MiB.
  Status Feed(std::string_view& input);
  bool complete() const { return complete_; }
  // The body has ended. kInvalidArgument unless complete.
  Status Finish() const;

  const LsRefsRequest& request() const { return request_; }

 private:
  Status OnArgument(std::string_view argument);

  PktLineDecoder decoder_;
  bool complete_ = false;
  bool too_many_prefixes_ = false;
  std::size_t argument_bytes_ = 0;
  LsRefsRequest request_;
};

// The kind of a v0 or v1 upload-pack request, validated by its first packet.
class UploadRequestProbe {
 public:
  enum class Kind : std::uint8_t {
    kNeedsMore,  // The first packet is not complete.
    kFlushOnly,  // The client wants nothing, or it is Git's probe: answer with an empty body.
    kNegotiation,
  };

  explicit UploadRequestProbe(ObjectFormat format) : format_(format) {}

  // `begin` is everything that has arrived. kInvalidArgument: not a pkt-line, or the client uses
  // another object format, which `git upload-pack` would not notice. The message fits into an ERR
  // packet.
  Status Inspect(std::string_view begin);

  Kind kind() const { return kind_; }
  // Sanitised; empty if the client sent none.
  const std::string& session_id() const { return session_id_; }

 private:
  const ObjectFormat format_;
  Kind kind_ = Kind::kNeedsMore;
  std::string session_id_;
};

// Returns the ids that a whole request names as "want" in any version of the protocol, or as "oid" of object-info.
std::set<ObjectId> WantsIn(ObjectFormat format, std::string_view request);

}  // namespace quorate::git
