#include "gitlab/internal/rpc.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::gitlab {
namespace {

// clang-format off
constexpr std::array kParts = {
    BlobRpcs,
    BranchWriteRpcs,
    BundleRpcs,
    CleanupRpcs,
    CommitRpcs,
    CommitWriteRpcs,
    ConflictRpcs,
    CustomHookRpcs,
    DiffRpcs,
    FetchRpcs,
    FileRpcs,
    ForkRpcs,
    HistoryRpcs,
    MergeRpcs,
    MoveRpcs,
    PatchRpcs,
    PoolRpcs,
    PushRpcs,
    RangeDiffRpcs,
    RefRpcs,
    RefWriteRpcs,
    RemoteRpcs,
    ReplayRpcs,
    RepositoryRpcs,
    ServerRpcs,
    TagRpcs,
    TagWriteRpcs,
    TreeRpcs,
    HousekeepingRpcs,
};
// clang-format on

}  // namespace

Status Parse(std::string_view bytes, google::protobuf::MessageLite& message) {
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Error(Code::kInternal, "the request is no " + message.GetTypeName());
  }
  return Ok();
}

Status Context::Send(const google::protobuf::MessageLite& message) {
  constexpr std::size_t kBytesAtOnce = 256 << 10;
  const std::size_t size = message.ByteSizeLong();
  if (size > grpc::kMessageBytesMax) {
    return Error(
        Code::kResourceExhausted,
        fmt::format("one item of the answer has more than {} bytes", grpc::kMessageBytesMax));
  }
  unsent_ += grpc::FrameHead(size);
  unsent_.resize(unsent_.size() + size);
  message.SerializeWithCachedSizesToArray(
      reinterpret_cast<std::uint8_t*>(unsent_.data() + unsent_.size() - size));
  return unsent_.size() >= kBytesAtOnce ? Flush() : Ok();
}

Status Context::Flush() {
  Status sent = unsent_.empty() ? Ok() : worker_.fiber().Await<Status>([this] {
    return request_.exchange.WriteFrames(unsent_);
  });
  unsent_.clear();
  return sent;
}

// The client may wait for the answers before it sends more.
Result<bool> Context::Receive(google::protobuf::MessageLite& message) {
  QUORATE_TRY(Flush());
  using Next = Result<std::optional<std::string_view>>;
  const std::optional<std::string_view> bytes =
      QUORATE_TRY(worker_.fiber().Await<Next>([this] { return request_.exchange.Read(); }));
  QUORATE_TRY(bytes ? Parse(*bytes, message) : Ok());
  return bytes.has_value();
}

const Rpc* FindRpc(std::string_view method) {
  static const auto table = [] {
    absl::flat_hash_map<std::string, Rpc> all;
    for (const auto part : kParts) {
      for (const Rpc& rpc : part()) {
        all.emplace(fmt::format("/gitaly.{}", rpc.name), rpc);
      }
    }
    return all;
  }();
  const auto found = table.find(std::string(method));
  return found == table.end() ? nullptr : &found->second;
}

}  // namespace quorate::gitlab
