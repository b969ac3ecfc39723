#include "objects/internal/fetch/negotiation.h"

#include <optional>

#include "git/protocol/pkt_line.h"

namespace quorate::objects::internal {
namespace {

using Acks = git::V0Choices::Acks;

Status AppendBoundary(const git::FetchArguments& arguments, CommitWalk& commits, std::string& out) {
  const CommitWalk::Boundary boundary =
      QUORATE_TRY(commits.Cut(arguments.depth, arguments.is_relative));
  for (const git::ObjectId& id : boundary.shallow) {
    git::AppendPacket(out, "shallow " + id.ToHex());
  }
  for (const git::ObjectId& id : boundary.unshallow) {
    git::AppendPacket(out, "unshallow " + id.ToHex());
  }
  return Ok();
}

Result<bool> NegotiateV2(const git::FetchArguments& arguments, CommitWalk& commits,
                         std::string& out) {
  std::string acknowledgements;
  for (const git::ObjectId& have : arguments.haves) {
    if (QUORATE_TRY(commits.AddHave(have))) {
      git::AppendPacket(acknowledgements, "ACK " + have.ToHex() + "\n");
    }
  }
  if (!arguments.done && !arguments.haves.empty()) {
    git::AppendPacket(out, "acknowledgments\n");
    if (acknowledgements.empty()) {
      git::AppendPacket(out, "NAK\n");
    }
    out += acknowledgements;
    if (acknowledgements.empty() || !QUORATE_TRY(commits.EachWantHasCommonCommit())) {
      git::AppendFlush(out);
      return false;
    }
    git::AppendPacket(out, "ready\n");
    git::AppendDelimiter(out);
  }
  if (arguments.depth > 0 || commits.has_shallows()) {
    git::AppendPacket(out, "shallow-info\n");
    QUORATE_TRY(AppendBoundary(arguments, commits, out));
    git::AppendDelimiter(out);
  }
  git::AppendPacket(out, "packfile\n");
  return true;
}

// The acknowledgements of protocol v0 and v1.
class V0Acknowledger {
 public:
  V0Acknowledger(const git::V0Choices& choices, CommitWalk& commits, std::string& out)
      : choices_(choices), commits_(commits), out_(out) {}

  Status OnHave(const git::ObjectId& id) {
    if (!QUORATE_TRY(commits_.AddHave(id))) {
      has_unknown_ = true;
      if (choices_.acks != Acks::kSingle && QUORATE_TRY(IsReady())) {
        said_ready_ = choices_.acks == Acks::kDetailed;
        Acknowledge(id, said_ready_ ? " ready" : " continue");
      }
      return Ok();
    }
    if (choices_.acks != Acks::kSingle) {
      Acknowledge(id, choices_.acks == Acks::kDetailed ? " common" : " continue");
    } else if (!last_common_) {
      Acknowledge(id, "");
    }
    last_common_ = id;
    is_ready_.reset();
    return Ok();
  }

  void OnDone() {
    if (!last_common_) {
      git::AppendPacket(out_, "NAK\n");
    } else if (choices_.acks != Acks::kSingle) {
      Acknowledge(*last_common_, "");
    }
  }

  // Returns whether the pack follows.
  Result<bool> OnFlush() {
    if (choices_.acks == Acks::kDetailed && !has_unknown_ && QUORATE_TRY(IsReady())) {
      said_ready_ = true;
      Acknowledge(*last_common_, " ready");
    }
    if (!last_common_ || choices_.acks != Acks::kSingle) {
      git::AppendPacket(out_, "NAK\n");
    }
    if (choices_.no_done && said_ready_) {
      Acknowledge(*last_common_, "");
    }
    return choices_.no_done && said_ready_;
  }

 private:
  Result<bool> IsReady() {
    if (!is_ready_) {
      is_ready_ = last_common_ && QUORATE_TRY(commits_.EachWantHasCommonCommit());
    }
    return *is_ready_;
  }
  void Acknowledge(const git::ObjectId& id, const std::string& status) {
    git::AppendPacket(out_, "ACK " + id.ToHex() + status + "\n");
  }

  const git::V0Choices choices_;
  CommitWalk& commits_;
  std::string& out_;
  std::optional<git::ObjectId> last_common_;
  std::optional<bool> is_ready_;  // With the haves so far.
  bool has_unknown_ = false;
  bool said_ready_ = false;
};

Result<bool> NegotiateV0(const git::FetchArguments& arguments, CommitWalk& commits,
                         std::string& out) {
  QUORATE_TRY(AppendBoundary(arguments, commits, out));
  if (arguments.depth > 0) {
    git::AppendFlush(out);
  }
  if (!arguments.v0->negotiates) {
    return false;
  }
  V0Acknowledger acknowledger(*arguments.v0, commits, out);
  for (const git::ObjectId& have : arguments.haves) {
    QUORATE_TRY(acknowledger.OnHave(have));
  }
  if (!arguments.done) {
    return acknowledger.OnFlush();
  }
  acknowledger.OnDone();
  return true;
}

}  // namespace

Result<bool> Negotiate(const git::FetchArguments& arguments, CommitWalk& commits,
                       std::string& out) {
  for (const git::ObjectId& id : arguments.shallows) {
    QUORATE_TRY(commits.AddShallow(id));
  }
  return arguments.v0 ? NegotiateV0(arguments, commits, out) : NegotiateV2(arguments, commits, out);
}

}  // namespace quorate::objects::internal
