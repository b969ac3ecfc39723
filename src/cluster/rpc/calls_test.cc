// The bytes of all calls and answers between nodes. Earlier releases send and expect exactly these, so a test here never
// changes: a changed message needs a call with a new name.
#include "cluster/rpc/calls.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/testing/pinned_bytes.h"
#include "cluster/cluster_status.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/liveness/node_health.h"
#include "cluster/partition/group_survey.h"
#include "cluster/recovery/recovery_file.h"
#include "cluster/recovery/recovery_report.h"
#include "cluster/rpc/detour_call.h"
#include "cluster/rpc/init_call.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/refer_call.h"
#include "cluster/rpc/transfer_calls.h"
#include "objects/object_store.h"
#include "proto/cluster.pb.h"
#include "proto/refer.pb.h"

namespace quorate::cluster::internal {
namespace {

template <class T>
void Pin(const T& value, std::string_view notation) {
  SCOPED_TRACE(notation);
  const std::string bytes = PinnedBytes(notation);
  EXPECT_EQ(HexEncode(EncodeFields(value)), HexEncode(bytes));
  const std::optional<T> read = DecodeFields<T>(bytes);
  ASSERT_TRUE(read);
  EXPECT_EQ(HexEncode(EncodeFields(*read)), HexEncode(bytes));
}

const std::map<std::string_view, std::string_view>& PinnedNames() {
  static const std::map<std::string_view, std::string_view> names = {
      {"addresses/1", kAddresses},
      {"am-i-removed/1", kAmIRemoved},
      {"ask-for-sleep/1", kAskForSleep},
      {"await-archived/1", kAwaitArchived},
      {"check-replica/1", kCheckReplica},
      {"close-checkpoint/1", kCloseCheckpoint},
      {"commit/1", kCommit},
      {"choose-leader/1", kChooseLeader},
      {"compare-histories/1", kCompareHistories},
      {"compare-logs/1", kCompareLogs},
      {"compare-objects/2", kCompareRanges},
      {"confirm-removal/1", kConfirmRemoval},
      {"count-replicas/1", kCountReplicas},
      {"delete-in-group/1", kDeleteInGroup},
      {"describe-groups/1", kDescribeGroups},
      {"list-irregular-groups/1", kListIrregularGroups},
      {"describe-node/1", kDescribeNode},
      {"describe-process/1", kDescribeProcess},
      {"describe-recovery/1", kDescribeRecovery},
      {"describe-removal/1", kDescribeRemoval},
      {"describe-replica/1", kDescribeReplica},
      {"detour/1", kDetour},
      {"discard-kept/1", kDiscardKept},
      {"drop-replica/1", kDropReplica},
      {"erase-objects/1", kEraseObjects},
      {"find-changes/1", kFindChanges},
      {"found/1", kBootstrap},
      {"found/2", kBootstrapGroup},
      {"give-up-replica/1", kGiveUpReplica},
      {"find-user-traces/1", kFindUserTraces},
      {"ask-lfs-bucket/1", kAskLfsBucket},
      {"health/2", kReportHealth},
      {"init/1", kInit},
      {"join", kJoin},
      {"list-changed-groups/1", kListChangedGroups},
      {"list-groups/2", kSurveyGroups},
      {"measure-leader/1", kMeasureLeader},
      {"mend-lfs-files/1", kRepairLfsFiles},
      {"move-leader/1", kMoveLeader},
      {"move-replica/1", kMoveReplica},
      {"no-room-for-replica/1", kNoRoomForReplica},
      {"offer-lfs-files/1", kOfferLfsFiles},
      {"open-checkpoint/2", kOpenCheckpoint},
      {"overrule/1", kFenceLearner},
      {"pack-objects/1", kPackObjects},
      {"describe-usage/1", kDescribeUsage},
      {"probe-process/1", kProbeProcess},
      {"report-usage/1", kReportUsage},
      {"quiesce/1", kQuiesce},
      {"read-file/2", kReadFilePiece},
      {"read-offered-lfs-file/2", kReadOfferedLfsFile},
      {"read-pack/2", kReadPackPiece},
      {"recover-drop/1", kRecoverDrop},
      {"recover-go-on/1", kRecoverContinue},
      {"recover-hold/1", kRecoverHold},
      {"recover-outcome/1", kRecoverOutcome},
      {"recover-store/1", kRecoverStore},
      {"recover-summary/1", kRecoverSummary},
      {"refer/1", kRefer},
      {"refer/2", kReferCaller},
      {"release-replica/1", kReleaseReplica},
      {"removed/1", kRemoved},
      {"replica-is-gone/1", kReplicaIsGone},
      {"repositories", kOfRepositories},
      {"room/1", kFreeSpace},
      {"run-mirrors/1", kRunMirrors},
      {"share-lfs-files/1", kShareLfsFiles},
      {"share-objects/1", kShareObjects},
      {"sleep-early/1", kSleepEarly},
      {"sleep/1", kSleep},
      {"stop-check/1", kStopCheck},
      {"suspect-replica/1", kSuspectReplica},
      {"take-arriving-lfs-files/1", kTakeArrivingLfsFiles},
      {"take-lfs-files/2", kOrderLfsFiles},
      {"take-packs/2", kOrderPacks},
      {"transfer-leadership/1", kTransferLeadership},
      {"unshare-objects/1", kUnshareObjects},
      {"version/1", kVersion},
      {"wait-applied/1", kWaitApplied},
      {"written/1", kWritten},
  };
  return names;
}

TEST(CallBytesTest, Names) {
  for (const auto& [pinned, name] : PinnedNames()) {
    EXPECT_EQ(name, pinned);
  }
}

TEST(CallBytesTest, MessagesOfGroups) {
  GroupMessage sent{.message = {.partition = PartitionId{1},
                                .from = ReplicaId{2},
                                .to = ReplicaId{3},
                                .bytes = "raft",
                                .is_checkpoint = false,
                                .checkpoint = {.lsn = Lsn{5}, .term = Term{6}},
                                .truncated = Lsn{4}},
                    .durable = 7};
  Pin(sent, "01 02 03 04 00 07 06 04'raft'");
  sent.message.is_checkpoint = true;
  Pin(sent, "01 02 03 04 01 05 06 04'raft'");
}

TEST(CallBytesTest, Joining) {
  Pin(JoinRequest{.incarnation = 300, .peer_address = "p:1", .http_address = "h:2"},
      "ac02 03'p:1' 03'h:2'");
  const Addresses addresses = {{NodeId{2}, "a"}, {NodeId{3}, "b"}};
  Pin(addresses, "02 02 01'a' 03 01'b'");
  Pin(JoinResponse{.cluster = "id", .node = NodeId{4}, .addresses = addresses},
      "02'id' 04 02 02 01'a' 03 01'b'");
  Pin(InitResponse{.founded = true, .nodes = 3}, "01 03");
  Pin(WrittenRequest{.run = UINT64_MAX, .begun_at = 2, .synced = 3}, "ff*9 01 02 03");
}

TEST(CallBytesTest, Transfers) {
  ReadPieceRequest piece{.holder = 2, .name = "n", .offset = 3, .length = 4};
  Pin(piece, "02 01'n' 03 04");
  piece.length = kPieceBytesMax + 1;
  EXPECT_FALSE(DecodeFields<ReadPieceRequest>(EncodeFields(piece)));
  Pin(TransferFile{.name = "i"}, "01'i' ff*9 01 00");
  Pin(PackOrder{.packs = {.partition = PartitionId{3}, .digests = {"d"}},
                .files = {{.name = "p", .size = 5, .head = "ab"}}},
      "03 01 01'd' 01 01'p' 05 02'ab'");
  Pin(CompareRangesRequest{.checkpoint = 7,
                           .first = 2,
                           .ranges = {objects::GroupedNames{.bits = 3, .salt = 4, .digests = "d"}}},
      "07 02 01 03 04 01'd'");
  Pin(CompareRangesResponse{{.objects = 2, .names = "n"}}, "01 02 01'n'");
}

TEST(CallBytesTest, Pushes) {
  Pin(CommitRequest{.partition = PartitionId{1}, .leader = ReplicaId{2}, .transaction = "txn"},
      "01 02 03'txn'");
  Pin(TakePacksRequest{.partition = PartitionId{3}, .digests = {"a", "bc"}}, "03 02 01'a' 02'bc'");
  Pin(BootstrapRequest{"a/b"}, "03'a/b'");
  Pin(DetourCall{.from = NodeId{1},
                 .to = NodeId{3},
                 .channel = 2,
                 .timeout_ms = 9,
                 .method = "m",
                 .bytes = "ab"},
      "01 03 02 09 01'm' 02'ab'");
  Pin(ReferCall{.repository = "a/b", .client = "ann"}, "03'a/b' 03'ann'");
  Pin(ReferAnswer{.http_address = "h:1", .ticket = "t"}, "03'h:1' 01't'");
}

TEST(CallBytesTest, ReferralsWithTheCaller) {
  proto::ReferRequest request;
  request.set_repository("a/b");
  request.set_actor("ann");
  request.set_caller("c");
  EXPECT_EQ(request.SerializeAsString(), PinnedBytes("0a 03'a/b' 12 03'ann' 1a 01'c'"));
  proto::ReferResponse response;
  response.set_http_address("h:1");
  response.set_certificate("ce");
  response.set_ticket("t");
  EXPECT_EQ(response.SerializeAsString(), PinnedBytes("0a 03'h:1' 12 02'ce' 1a 01't'"));
}

TEST(CallBytesTest, HealthAndLeaders) {
  const std::string bytes = EncodeHealth(
      {.wall = 2,
       .ahead = -2,
       .slow_log = true,
       .full_disk = true,
       .run = 4,
       .hung_disk = true,
       .all_slow = true,
       .disk_problem = "d",
       .sync_time = std::chrono::microseconds(5),
       .ports = {"h", "g"},
       .handicaps = {{"far", "w"}},
       .links = {{NodeId{6}, std::chrono::microseconds(7), 8, true, {{"HTTP", "a", true}}}}});
  EXPECT_EQ(bytes, PinnedBytes("08 02 10 03 18 01 20 01 28 04 30 01 38 01 42 01'd' 48 05 "
                               "52 01'h' 5a 01'g' 62 08 0a 03'far' 12 01'w' "
                               "6a 15 08 06 10 07 18 08 20 01 2a 0b 0a 04'HTTP' 12 01'a' 18 01"));
  EXPECT_EQ(EncodeHealth(DecodeHealth(bytes).value()), bytes);
  proto::ChosenLeader choice;
  choice.set_partition(2);
  choice.set_node(3);
  EXPECT_EQ(choice.SerializeAsString(), PinnedBytes("08 02 10 03"));
}

TEST(CallBytesTest, TheArchive) {
  proto::AwaitArchivedResponse response;
  response.set_archived(true);
  EXPECT_EQ(response.SerializeAsString(), PinnedBytes("08 01"));
  proto::UnknownArchiveState unknown_state;
  unknown_state.set_unknown("why");
  EXPECT_EQ(unknown_state.SerializeAsString(), PinnedBytes("0a 03'why'"));
}

TEST(CallBytesTest, Checkpoints) {
  Pin(OpenCheckpointRequest{.partition = PartitionId{2}, .ticket = 3, .complete = true},
      "02 03 01");
  const objects::StoredFile file{.name = "f", .size = 9};
  Pin(
      OpenCheckpointResponse{
          .checkpoint = 2, .lsn = Lsn{3}, .term = Term{4}, .conf_state = "c", .files = {file}},
      "02 03 04 01'c' 01 01'f' 09");
  Pin(objects::ObjectSource::Comparison{.objects = 2, .names = "n"}, "02 01'n'");
  Pin(PackObjectsRequest{.checkpoint = 2, .names = "n"}, "02 01'n'");
  Pin(PackObjectsResponse{file}, "01 01'f' 09");
  Pin(CloseCheckpointRequest{2}, "02");
}

TEST(CallBytesTest, Replicas) {
  Pin(DescribeReplicaRequest{PartitionId{2}}, "02");
  Pin(DescribeReplicaResponse{.open = true, .applied = Lsn{5}}, "01 00 00 05");
  Pin(DescribeReplicaResponse{.leading = true, .applied = Lsn{5}}, "00 01 00 05");
  Pin(DescribeReplicaResponse{.damaged = true, .applied = Lsn{5}}, "00 00 01 05");
  Pin(DropReplicaRequest{.partition = PartitionId{2}, .replica = ReplicaId{3}}, "02 03");
  Pin(SleepRequest{.partition = PartitionId{2}, .applied = Lsn{3}, .close = true}, "02 03 01");
  Pin(MoveReplicaRequest{.partition = PartitionId{2}, .from = NodeId{3}, .to = NodeId{4}},
      "02 03 04");
  Pin(MoveLeaderRequest{.partition = PartitionId{2}, .to = NodeId{3}}, "02 03");
  Pin(TransferLeadershipRequest{.partition = PartitionId{2}, .to = ReplicaId{3}}, "02 03");
}

TEST(CallBytesTest, Removals) {
  proto::RemovalReportRequest request;
  request.set_node(2);
  EXPECT_EQ(request.SerializeAsString(), PinnedBytes("08 02"));
  proto::RemovalReport report;
  report.add_led()->set_partition(3);
  report.add_copies()->set_text("c");
  report.add_replicas(4);
  report.add_lfs_folders()->set_partition(5);
  report.set_announces(true);
  EXPECT_EQ(report.SerializeAsString(),
            PinnedBytes("0a 02 08 03 12 03 12 01'c' 1a 01 04 22 02 08 05 28 01"));
}

TEST(CallBytesTest, Objects) {
  Pin(ShareObjectsRequest{.origin = PartitionId{2}, .lsn = Lsn{3}, .fork = PartitionId{4}},
      "02 03 04");
  Pin(ShareLfsFilesRequest{.origin = PartitionId{2}, .fork = PartitionId{3}, .ids = {"a", "bc"}},
      "02 03 02 01'a' 02'bc'");
  Pin(EraseObjectsRequest{.partition = PartitionId{2}, .entry = Lsn{3}}, "02 03");
  Pin(CheckReplicaRequest{PartitionId{2}}, "02");
  using Kind = objects::Damage::Kind;
  const objects::FsckReport found{
      .packs = 4,
      .objects = 5,
      .found = 6,
      .damages = {{.kind = Kind::kReference, .name = "a", .reason = "b"},
                  {.kind = Kind::kObject, .name = "c", .reason = "d"},
                  {.kind = Kind::kPack, .name = "e", .reason = "f"}},
      .incomplete = "why"};
  Pin(CheckReplicaResponse{.objects = found, .lsn = Lsn{7}, .references = "r"},
      "04 05 06 03 00 01'a' 01'b' 01 01'c' 01'd' 02 01'e' 01'f' 03'why' 07 01'r'");
}

TEST(CallBytesTest, Status) {
  Pin(DescribeRequest{PartitionId{3}, PartitionId{4}}, "02 03 04");
  const GroupReport group{.partition = PartitionId{2},
                          .leader = NodeId{3},
                          .voters = {NodeId{4}, NodeId{5}},
                          .learners = {NodeId{6}},
                          .behind = {{NodeId{7}, 8}},
                          .applied = Lsn{9}};
  const TransferDescription copy{
      .partition = PartitionId{10}, .from = NodeId{11}, .bytes_done = 12, .bytes = 13};
  Pin(NodeReport{.groups = {group},
                 .copies = {copy},
                 .fenced = {PartitionId{14}},
                 .spare_bytes = 15,
                 .joins = true},
      "01 02 03 02 04 05 01 06 01 07 08 09  01 0a 0b 0c 0d  01 0e  01 0f  01");
  Pin(ArchiveDescription{.seconds = 2, .failing = {{"a/b", "why"}}}, "02 01 03'a/b' 03'why'");
  Pin(FaultReport{.unreachable = std::vector{NodeId{2}},
                  .events = {NodeEvent{.time = 3, .what = "w"}}},
      "01 01 02 01 03 01'w'");
  Pin(FaultReport{}, "00 00");
  Pin(DiskDescription{.used_bytes = 2, .free_bytes = 3}, "02 03");
}

TEST(CallBytesTest, PartsOfTheStatus) {
  NodeReport report;
  report.findings.emplace();
  report.process.emplace();
  report.disk.emplace();
  const auto parts =
      DecodeFields<std::map<std::string, std::string>>(EncodeWholeReport(report, {}));
  for (const char* name :
       {"describe/1", "describe-archive/1", "describe-archive-doubt/1", "describe-faults/1",
        "describe-findings/1", "describe-process/1", "disk/1", "health/2"}) {
    EXPECT_TRUE(parts.value().contains(name)) << name;
  }
}

TEST(CallBytesTest, Surveys) {
  Pin(std::vector{SurveyedGroup{.partition = PartitionId{2},
                                .voters = {NodeId{3}, NodeId{4}},
                                .learners = {NodeId{5}},
                                .leader = NodeId{6},
                                .known_at = Lsn{7},
                                .bytes = 8,
                                .shared = 1,
                                .too_large_for = NodeId{9}}},
      "01 02 02 03 04 01 05 06 07 08 01 09");
  Pin(ChangeCursor{.run = 2, .seen = 3}, "02 03");
  Pin(ChangedGroups{{.run = 2, .seen = 3}, std::set{PartitionId{4}}}, "02 03 01 01 04");
  Pin(NodeSpace{.held = 2, .spare = 3}, "02 01 03");
}

TEST(CallBytesTest, RecoveryReport) {
  const RecoveryReport::SetAside aside{
      .partition = PartitionId{2}, .repository = "a", .path = "/p", .unchosen = true};
  const RecoveryReport::Difference difference{
      .partition = PartitionId{4}, .repository = "b", .what = "c"};
  Pin(RecoveryReport{.set_aside = {aside}, .unchecked = 3, .differences = {difference}},
      "01 02 01 'a' 02 '/p' 01 03 01 04 01 'b' 01 'c'");
}

// The id of the recovered cluster is a digest of this text, so all survivors must write the same.
TEST(CallBytesTest, Recovery) {
  const NodeSummary summary{.cluster = "id",
                            .node = NodeId{2},
                            .incarnation = 3,
                            .replicas = {{.partition = PartitionId{4},
                                          .replica = ReplicaId{5},
                                          .last = {.lsn = Lsn{6}, .term = Term{7}},
                                          .voters = {ReplicaId{8}},
                                          .damage = "gap"}},
                            .nodes = {{.node = NodeId{9}, .incarnation = 10, .address = "p:1"}},
                            .repositories = {{.partition = PartitionId{11}, .name = "a/b"}}};
  const std::string text =
      R"({"cluster":"6964","format":1,"incarnation":3,"node":2,)"
      R"("nodes":[{"id":9,"incarnation":10,"peer":"p:1"}],)"
      R"("replicas":[{"damage":"gap","lsn":6,"partition":4,"replica":5,"term":7,"voters":[8]}],)"
      R"("repositories":[{"name":"a/b","partition":11}]})";
  Survivors written;
  ASSERT_TRUE(written.Add(EncodeSummary(summary)));
  EXPECT_EQ(written.texts(), std::vector{text});
  Survivors read;
  ASSERT_TRUE(read.Add(text));
  EXPECT_EQ(read.nodes(), std::vector{summary});

  const std::string plan =
      "{\n \"coordinator\": 2,\n \"decided\": true,\n \"format\": 1,\n \"summaries\": []\n}\n";
  EXPECT_EQ(EncodeRecovery({.coordinator = NodeId{2}, .decided = true}), plan);
  EXPECT_EQ(EncodeRecovery(DecodeRecovery(plan).value()), plan);
}

std::string TextOfSource(const std::filesystem::path& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// What stands between each `open` and the next `close` in the sources below `folder`, tests excepted.
std::vector<std::string> FindInSources(const std::string& folder, std::string_view open,
                                       char close) {
  std::vector<std::string> found;
  for (const auto& file : std::filesystem::recursive_directory_iterator(folder)) {
    const std::string path = file.path();
    if (path.ends_with("_test.cc") || !(path.ends_with(".h") || path.ends_with(".cc"))) {
      continue;
    }
    const std::string text = TextOfSource(path);
    for (auto at = text.find(open); at != std::string::npos; at = text.find(open, at)) {
      at += open.size();
      found.push_back(text.substr(at, text.find(close, at) - at));
    }
  }
  return found;
}

TEST(CallBytesTest, EveryCallIsPinned) {
  const auto constants = FindInSources("src/cluster/rpc", "constexpr std::string_view ", ';');
  EXPECT_GE(constants.size(), PinnedNames().size());
  for (const std::string& constant : constants) {
    const std::size_t quote = constant.find('"');
    if (quote != std::string::npos) {
      const std::string name = constant.substr(quote + 1, constant.size() - quote - 2);
      EXPECT_TRUE(PinnedNames().contains(name)) << name << ": pin its name and its bytes";
    }
  }
}

TEST(CallBytesTest, EveryTypeWithFieldsIsPinned) {
  const std::string pins = TextOfSource("src/cluster/rpc/calls_test.cc") +
                           TextOfSource("src/mirror/call_fields_test.cc") +
                           TextOfSource("src/offload/call_fields_test.cc") +
                           TextOfSource("src/service/commands/user_trace_fields_test.cc") +
                           TextOfSource("src/txn/internal/formats/transaction_bytes_test.cc");
  const auto types = FindInSources("src", "\nstruct Fields<", ' ');
  EXPECT_FALSE(types.empty());
  for (const std::string& type : types) {
    const std::size_t begin = type.rfind(':') + 1;  // 0 without a namespace.
    const std::string name = type.substr(begin, type.size() - begin - 1);
    EXPECT_TRUE(name == "StrongId<Tag>" || pins.contains(name)) << name << ": pin its bytes";
  }
}

}  // namespace
}  // namespace quorate::cluster::internal
