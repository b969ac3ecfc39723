// Parses the head of a receive-pack request: the commands and options before the pack.
//
//   request = *("shallow" SP id) *(old SP new SP ref [NUL capabilities]) flush
//             [*option flush]    if push-options was requested
//             [pack]             unless all commands are deletions
//
// A body that is only a flush (Git's probe before a large push) is a request without commands.
//
// Pure and incremental. The limits bound its memory. It fails on requests that Git cannot parse. If
// a request is valid but cannot be served, PushRequest::refusal has the reason, so that the caller
// can answer with a report. The caller also validates whether each command is allowed (format, name, old
// value, old == new, deletion).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "base/result.h"
#include "git/object/fsck_levels.h"
#include "git/object/object_id.h"
#include "git/protocol/pkt_line.h"

namespace quorate::git {

struct PushCapabilities {
  bool report_status = false;  // Also when only report-status-v2 was asked for.
  bool side_band_64k = false;
  bool atomic = false;
  bool quiet = false;
  bool push_options = false;
  std::string agent{};  // Both sanitised.
  std::string session_id{};
};

struct PushCommand {
  ObjectId old_id{};
  ObjectId new_id{};
  std::string ref{};     // Raw bytes without NUL; ask IsValidRefName().
  bool repeats = false;  // An earlier command of this request names the same ref.

  bool creates() const { return old_id.IsZero() && !new_id.IsZero(); }
  bool deletes() const { return new_id.IsZero(); }
};

struct PushRequest {
  PushCapabilities capabilities{};
  // The format that the client names, or else that of its ids. Nothing: there is no id, or the server has made the request.
  std::optional<ObjectFormat> format{};
  std::vector<PushCommand> commands{};
  std::vector<ObjectId> shallow{};
  std::vector<std::string> push_options{};

  // The reason why no command of the push can be served: a limit (kResourceExhausted), an unknown
  // object format or a signed push (kInvalidArgument). Commands after the one that caused it have
  // only their names.
  std::optional<Error> refusal{};

  // What the server has granted to a push of `quorate repo import`. The parser sets none of them.
  bool is_import = false;    // The push may have pointers to LFS files that the source has lost.
  bool skips_rules = false;  // No scripts, rules or webhooks.
  bool writes_hidden_refs = false;
  std::vector<FsckChange> admitted_flaws{};

  // True if a command is not a deletion. A pack then follows.
  bool expects_pack() const;
};

struct PushRequestLimits {
  std::size_t commands_max = 1'000'000;    // Shallow lines are bounded by the same number.
  std::size_t head_bytes_max = 256 << 20;  // All packets of the head together.
  std::size_t ref_name_bytes_max = 4096;
  std::size_t push_options_max = 1000;
  std::size_t push_option_bytes_max = 16 << 10;
};

class PushRequestParser {
 public:
  explicit PushRequestParser(PushRequestLimits limits = {});

  // Consumes bytes from the front of `input` until the head is complete. The rest of `input` is
  // then the beginning of the pack.
  //   kInvalidArgument     not a push request;
  //   kResourceExhausted   a refused request that is far too long.
  // After an error the parser cannot be used again.
  Status Feed(std::string_view& input);

  bool complete() const { return state_ == State::kComplete; }

  // The body has ended. kInvalidArgument: the head is incomplete, or the body is empty.
  Status Finish() const;

  // The parsed part of the request. It is complete once complete() is true.
  const PushRequest& request() const { return request_; }
  PushRequest TakeRequest() { return std::move(request_); }

 private:
  enum class State : std::uint8_t { kCommands, kPushOptions, kComplete };

  Status OnPacket(const Packet& packet);
  Status OnHeadLine(std::string_view line);
  Status Refuse(Error reason);
  void KeepName(std::string_view command);
  ObjectFormat FormatOf(std::string_view line);
  Status OnShallow(std::string_view id);
  Status OnCommand(std::string_view line);
  Status OnCapabilities(std::string_view list);
  Status OnFormatName(std::string_view name);
  Status OnPushOption(std::string_view option);

  const PushRequestLimits limits_;
  PktLineDecoder decoder_;
  State state_ = State::kCommands;
  std::size_t head_bytes_ = 0;
  PushRequest request_;
  std::unordered_set<std::string> refs_seen_;
};

}  // namespace quorate::git
