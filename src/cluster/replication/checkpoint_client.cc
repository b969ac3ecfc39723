#include "cluster/replication/checkpoint_client.h"

#include <memory>
#include <optional>
#include <utility>

#include "cluster/transfer/state_file.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kCheckpointTimeout(30);
constexpr seconds kPackTimeout(600);  // Comparing or packing many objects takes a while.
constexpr milliseconds kPause(300);

template <class Answer>
Result<Answer> Decode(const Result<std::string>& bytes) {
  QUORATE_TRY(bytes);
  std::optional<Answer> answer = DecodeFields<Answer>(*bytes);
  if (!answer) {
    return Error(Code::kInvalidArgument, "the answer about a checkpoint cannot be read");
  }
  return *std::move(answer);
}

}  // namespace

Status CheckpointClient::Open(PartitionId partition, bool complete, milliseconds lost_max) {
  const internal::OpenCheckpointRequest call{
      .partition = partition, .ticket = random_.Next(), .complete = complete};
  while (true) {
    opened_ = QUORATE_TRY(Decode<internal::OpenCheckpointResponse>(
        Ask(internal::kOpenCheckpoint, call, kCheckpointTimeout, lost_max)));
    if (opened_.checkpoint != 0) {
      const TransferSource source{
          .node = from_, .method = internal::kReadFilePiece, .holder = opened_.checkpoint};
      transfer_ = std::make_unique<Transfer>(source, links_, windows_, cancelled_);
      return Ok();
    }
    env::Sleep(kPause);
  }
}

// A cancelled copy sends this too, because other nodes may wait for its turn.
void CheckpointClient::Close() {
  static_cast<void>(AskOnce(internal::kCloseCheckpoint,
                            EncodeFields(internal::CloseCheckpointRequest{opened_.checkpoint}),
                            kCheckpointTimeout));
}

Result<CheckpointClient::RecordPage> CheckpointClient::ReadRecords() {
  const std::string piece = QUORATE_TRY(ReadPiece(std::string(kStateFile), state_offset_));
  if (piece.empty() && !partial_record_.empty()) {
    return Error(Code::kUnavailable, "the state of the checkpoint ends within a record");
  }
  state_offset_ += piece.size();
  partial_record_ += piece;
  return RecordPage{.records = TakeStateRecords(partial_record_), .last = piece.empty()};
}

Result<std::vector<objects::ObjectSource::Comparison>> CheckpointClient::Compare(
    std::uint8_t first, std::span<const objects::GroupedNames> others) {
  const internal::CompareRangesRequest call{
      .checkpoint = opened_.checkpoint, .first = first, .ranges = {others.begin(), others.end()}};
  return Decode<internal::CompareRangesResponse>(Ask(internal::kCompareRanges, call, kPackTimeout));
}

Result<std::vector<objects::StoredFile>> CheckpointClient::Pack(std::string_view names) {
  const internal::PackObjectsRequest call{.checkpoint = opened_.checkpoint,
                                          .names = std::string(names)};
  return Decode<internal::PackObjectsResponse>(Ask(internal::kPackObjects, call, kPackTimeout));
}

void CheckpointClient::Expect(const std::vector<objects::StoredFile>& files) {
  static_assert(kUnknownSize == internal::kUnknownSize);
  std::vector<internal::TransferFile> expected;
  expected.reserve(files.size());
  for (const objects::StoredFile& file : files) {
    expected.push_back({.name = file.name, .size = file.size});
  }
  transfer_->Expect(std::move(expected));
}

Result<std::string> CheckpointClient::ReadPiece(const std::string& name, std::uint64_t offset) {
  return RepeatWhileLost([&] { return transfer_->Read(name, offset); }, kLostMax);
}

Result<std::string> CheckpointClient::Read(const std::string& name, std::uint64_t offset) {
  Result<std::string> piece = ReadPiece(name, offset);
  if (piece && on_piece_) {
    QUORATE_TRY(on_piece_(piece->size()));
  }
  return piece;
}

// The answer may come after the caller has cancelled.
Result<std::string> CheckpointClient::AskOnce(std::string_view method, const std::string& request,
                                              milliseconds timeout) {
  const auto call = [&](auto done) {
    links_.Call(from_, peer::Channel::kBulk, std::string(method), request, timeout,
                std::move(done));
  };
  return env::Await<Result<std::string>>({.cancelled = cancelled_}, call)
      .value_or(Error(Code::kCancelled, "the copy of a partition was cancelled"));
}

template <class Call>
Result<std::string> CheckpointClient::Ask(std::string_view method, const Call& call,
                                          milliseconds timeout, milliseconds lost_max) {
  const std::string request = EncodeFields(call);
  return RepeatWhileLost([&] { return AskOnce(method, request, timeout); }, lost_max);
}

Result<std::string> CheckpointClient::RepeatWhileLost(
    const std::function<Result<std::string>()>& attempt, milliseconds lost_max) {
  while (true) {
    if (cancelled_ && cancelled_()) {
      return Error(Code::kCancelled, "the copy of a partition was cancelled");
    }
    Result<std::string> answer = attempt();
    const std::chrono::nanoseconds now = clock_.Monotonic();
    lost_since_ = IsLostCall(answer) ? std::optional(lost_since_.value_or(now)) : std::nullopt;
    if (!lost_since_ || now - *lost_since_ >= lost_max) {
      return answer;
    }
    env::Sleep(kPause);
  }
}

}  // namespace quorate::cluster
