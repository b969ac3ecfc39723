// The RPCs that compare two versions of a series of commits.
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/processes/range_diff.h"

namespace quorate::gitlab {
namespace {

template <class Message>
Result<std::vector<std::string>> RangesOf(const Message& request) {
  if (request.has_range_pair()) {
    const gitaly::RangePair& pair = request.range_pair();
    QUORATE_TRY(CheckSet(pair.range1(), "Range1"));
    QUORATE_TRY(CheckSet(pair.range2(), "Range2"));
    return std::vector{pair.range1(), pair.range2()};
  }
  if (request.has_revision_range()) {
    const gitaly::RevisionRange& range = request.revision_range();
    QUORATE_TRY(CheckSet(range.rev1(), "Rev1"));
    QUORATE_TRY(CheckSet(range.rev2(), "Rev2"));
    return std::vector{range.rev1() + "..." + range.rev2()};
  }
  const gitaly::BaseWithRevisions& based = request.base_with_revisions();
  QUORATE_TRY(CheckSet(based.rev1(), "Rev1"));
  QUORATE_TRY(CheckSet(based.rev2(), "Rev2"));
  QUORATE_TRY(CheckSet(based.base(), "Base"));
  return std::vector{based.base(), based.rev1(), based.rev2()};
}

Status RawRangeDiff(Context& context, const gitaly::RawRangeDiffRequest& request) {
  gitaly::RawRangeDiffResponse response;
  return query::WriteRangeDiff(context.repo(), QUORATE_TRY(RangesOf(request)),
                               DataSink(context, response));
}

gitaly::RangeDiffResponse::Comparator ComparatorOf(char relation) {
  using Response = gitaly::RangeDiffResponse;
  return relation == '>'   ? Response::COMPARATOR_GREATER_THAN
         : relation == '<' ? Response::COMPARATOR_LESS_THAN
         : relation == '!' ? Response::COMPARATOR_NOT_EQUAL
                           : Response::COMPARATOR_EQUAL_UNSPECIFIED;
}

// The first message of a pair has its commits, and the last one is marked.
Status RangeDiff(Context& context, const gitaly::RangeDiffRequest& request) {
  constexpr std::size_t kPieceBytes = 1 << 20;
  gitaly::RangeDiffResponse response;
  const auto send = [&](bool is_last) {
    response.set_end_of_patch(is_last && response.ByteSizeLong() > 0);
    Status sent = response.ByteSizeLong() > 0 ? context.Send(response) : Ok();
    response.Clear();
    return sent;
  };
  const auto on_pair = [&](const query::CommitPair& pair) -> Status {
    QUORATE_TRY(send(/*is_last=*/true));
    response.set_from_commit_id(pair.before);
    response.set_to_commit_id(pair.after);
    response.set_comparison(ComparatorOf(pair.relation));
    response.set_commit_message_title(AsUtf8(pair.title.substr(0, kMessageTextBytesMax)));
    return Ok();
  };
  const auto on_line = [&](std::string_view line) -> Status {
    QUORATE_TRY(InPieces(line, [&](std::string_view piece) -> Status {
      QUORATE_TRY(response.patch_data().size() >= kPieceBytes ? send(/*is_last=*/false) : Ok());
      response.mutable_patch_data()->append(piece);
      return Ok();
    }));
    response.mutable_patch_data()->push_back('\n');
    return Ok();
  };
  QUORATE_TRY(Blamed(
      query::VisitRangeDiff(context.repo(), QUORATE_TRY(RangesOf(request)), on_pair, on_line),
      StatusCode::kFailedPrecondition));
  return send(/*is_last=*/true);
}

}  // namespace

std::vector<Rpc> RangeDiffRpcs() {
  return {
      {"DiffService/RangeDiff", Needs::kRead, Typed<RangeDiff>},
      {"DiffService/RawRangeDiff", Needs::kRead, Typed<RawRangeDiff>},
  };
}

}  // namespace quorate::gitlab
