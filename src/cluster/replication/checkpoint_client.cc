#include "cluster/replication/checkpoint_client.h"

#include <memory>
#include <optional>
#include <utility>

#include "env/wait.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kTimeout(30);
constexpr seconds kPackTimeout(600);  // Other objects than those of small pushes take a while.
constexpr milliseconds kPause(300);

template <class Answer>
Result<Answer> Decode(const Result<std::string>& bytes) {
  if (!bytes) {
    return bytes.error();
  }
  std::optional<Answer> answer = DecodeFields<Answer>(*bytes);
  if (!answer) {
    return Error(Code::kInvalidArgument, "the answer about a checkpoint cannot be read");
  }
  return *std::move(answer);
}

std::vector<objects::StoredFile> FilesOf(const std::vector<internal::CheckpointFile>& files) {
  std::vector<objects::StoredFile> stored;
  stored.reserve(files.size());
  for (const internal::CheckpointFile& file : files) {
    stored.push_back({.name = file.name, .size = file.size});
  }
  return stored;
}

}  // namespace

Status CheckpointClient::Open(PartitionId partition, bool complete, milliseconds lost_max) {
  const internal::OpenCheckpointRequest call{
      .partition = partition, .ticket = random_.Next(), .complete = complete};
  while (true) {
    opened_ = QUORATE_TRY(Decode<internal::OpenCheckpointResponse>(
        Ask(internal::kOpenCheckpoint, call, kTimeout, lost_max)));
    if (opened_.checkpoint != 0) {
      files_ = FilesOf(opened_.files);
      return Ok();
    }
    env::Sleep(kPause);
  }
}

// A cancelled copy sends this too, because other nodes may wait for its turn.
void CheckpointClient::Close() {
  static_cast<void>(AskOnce(
      internal::kCloseCheckpoint,
      EncodeFields(internal::CloseCheckpointRequest{.checkpoint = opened_.checkpoint}), kTimeout));
}

Result<internal::ReadStateResponse> CheckpointClient::ReadState(const std::string& after) {
  const internal::ReadStateRequest call{.checkpoint = opened_.checkpoint, .after = after};
  return Decode<internal::ReadStateResponse>(Ask(internal::kReadState, call, kTimeout));
}

Result<objects::ObjectSource::Comparison> CheckpointClient::Compare(
    std::uint8_t first, const objects::GroupedNames& other) {
  const internal::CompareObjectsRequest call{.checkpoint = opened_.checkpoint,
                                             .first = first,
                                             .bits = other.bits,
                                             .salt = other.salt,
                                             .digests = other.digests};
  auto answer = QUORATE_TRY(
      Decode<internal::CompareObjectsResponse>(Ask(internal::kCompareObjects, call, kTimeout)));
  return Comparison{.objects = answer.objects, .names = std::move(answer.names)};
}

Result<std::vector<objects::StoredFile>> CheckpointClient::Pack(std::string_view names) {
  const internal::PackObjectsRequest call{.checkpoint = opened_.checkpoint,
                                          .names = std::string(names)};
  const auto answer = QUORATE_TRY(
      Decode<internal::PackObjectsResponse>(Ask(internal::kPackObjects, call, kPackTimeout)));
  return FilesOf(answer.files);
}

Result<std::string> CheckpointClient::Read(const std::string& name, std::uint64_t offset) {
  Result<std::string> piece = Ask(
      internal::kReadFile,
      internal::ReadFileRequest{.checkpoint = opened_.checkpoint, .name = name, .offset = offset},
      kTimeout);
  if (piece && on_piece_) {
    QUORATE_TRY(on_piece_(piece->size()));
  }
  return piece;
}

// The answer may come after the caller has cancelled.
Result<std::string> CheckpointClient::AskOnce(std::string_view method, const std::string& request,
                                              milliseconds timeout) {
  // A record is sent whole, and may be larger than a piece of a file.
  const auto channel =
      method == internal::kReadState ? peer::Channel::kCalls : peer::Channel::kBulk;
  const auto call = [&](auto done) {
    links_.Call(from_, channel, std::string(method), request, timeout, std::move(done));
  };
  return env::Await<Result<std::string>>({.cancelled = cancelled_}, call)
      .value_or(Error(Code::kCancelled, "the copy of a partition was cancelled"));
}

template <class Call>
Result<std::string> CheckpointClient::Ask(std::string_view method, const Call& call,
                                          milliseconds timeout, milliseconds lost_max) {
  const std::string request = EncodeFields(call);
  std::optional<std::chrono::nanoseconds> lost_since;
  while (true) {
    QUORATE_TRY(CheckCancelled());
    Result<std::string> answer = AskOnce(method, request, timeout);
    const bool lost = !answer && (answer.error().code() == Code::kUnavailable ||
                                  answer.error().code() == Code::kOutcomeUnknown);
    const std::chrono::nanoseconds now = clock_.Monotonic();
    if (!lost || now - lost_since.value_or(now) >= lost_max) {
      return answer;
    }
    lost_since = lost_since.value_or(now);
    env::Sleep(kPause);
  }
}

Status CheckpointClient::CheckCancelled() const {
  return cancelled_ && cancelled_()
             ? Status(Error(Code::kCancelled, "the copy of a partition was cancelled"))
             : Ok();
}

}  // namespace quorate::cluster
