// The client's side of a fetch by ids: one request of Git's protocol version 2, and its answer.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/protocol/pkt_line.h"
#include "query/common/repo.h"

namespace quorate::service {

// It names the branches of `target` and a sample of the history of its HEAD as known, so one round is enough.
Result<std::string> WritePackRequest(const std::vector<git::ObjectId>& wants, query::Repo& target);

// Takes the answer in pieces, and passes on the bytes of its pack.
class PackAnswer {
 public:
  // `pack` outlives it.
  explicit PackAnswer(const query::Sink& pack) : pack_(pack) {}

  // kInternal: the source has reported an error. kInvalidArgument: the answer is malformed. Also fails like the sink.
  Status Feed(std::string_view bytes);
  bool is_complete() const { return is_complete_; }

 private:
  Status Take(const git::Packet& packet);

  const query::Sink& pack_;
  git::PktLineDecoder packets_;
  bool in_pack_ = false;
  bool is_complete_ = false;
};

}  // namespace quorate::service
