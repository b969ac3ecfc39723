#include "cli/cluster/cluster_room.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <string>
#include <vector>

#include "base/byte_size.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

Result<Json> FetchRoom(ApiClient& client, const RoomQuestion& question) {
  return Ask(client, "GET",
             question.replicas == 0
                 ? fmt::format("/api/v1/cluster/room?without={}", question.without)
                 : fmt::format("/api/v1/cluster/room?replicas={}", question.replicas));
}

std::string NameRoomNodes(const Json& room, const char* member) {
  const auto nodes = room.value(member, std::vector<std::uint64_t>());
  return fmt::format("{} {}", nodes.size() == 1 ? "node" : "nodes", fmt::join(nodes, ", "));
}

// Empty if nothing is missing.
std::string DescribeMissingRoom(const Json& room) {
  const auto missing = room.value("missing_bytes", std::uint64_t{0});
  return missing == 0 ? ""
                      : fmt::format(
                            "the data will not fit: the new replicas need {}, and {} would lack "
                            "{}. Add a node, "
                            "enlarge the disks, or free space",
                            ReadableSize(room.value("bytes", std::uint64_t{0})),
                            NameRoomNodes(room, "short_nodes"), ReadableSize(missing));
}

}  // namespace

Status CheckRoom(ApiClient& client, const RoomQuestion& question) {
  const Json room = QUORATE_TRY(FetchRoom(client, question));
  if (const std::string missing = DescribeMissingRoom(room); !missing.empty()) {
    return Error(Code::kResourceExhausted, missing);
  }
  if (!MemberOf(room, "unknown_nodes").empty()) {
    return Error(Code::kUnavailable,
                 fmt::format("cannot tell whether the data fits: no answer from {}",
                             NameRoomNodes(room, "unknown_nodes")));
  }
  if (const auto unknown = room.value("unknown_repositories", std::uint64_t{0}); unknown > 0) {
    return Error(Code::kUnavailable,
                 fmt::format("cannot tell whether the data fits: no replica of {} answers",
                             Quantity(unknown, "repository", "repositories")));
  }
  Print(
      "the data fits: the new replicas need about {}, not counting repositories below 1 MiB and "
      "the pushes of the last minute\n",
      ReadableSize(room.value("bytes", std::uint64_t{0})));
  return Ok();
}

// The change itself reports what is wrong with the question.
void WarnOfRoom(ApiClient& client, const RoomQuestion& question) {
  const Result<Json> room = FetchRoom(client, question);
  if (const std::string missing = room ? DescribeMissingRoom(*room) : ""; !missing.empty()) {
    Print("warning: {}. Pushes may be refused until then{}\n", missing,
          question.replicas > 0 ? ", or until `quorate cluster replicas 3`" : "");
    std::fflush(stdout);
  }
}

}  // namespace quorate::cli
