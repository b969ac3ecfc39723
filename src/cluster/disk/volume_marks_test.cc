#include "cluster/disk/volume_marks.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <memory>
#include <optional>
#include <string>

#include "env/posix/file_system.h"
#include "env/posix/system_error.h"
#include "env/testing/power_cut_files.h"
#include "env/testing/temporary_folder.h"
#include "log/testing/log_world.h"

namespace quorate::cluster {
namespace {

// A bootstrapped node without marks, whose store is in memory.
struct MarkedNode {
  MarkedNode() {
    EXPECT_TRUE(data->MarkBootstrapped());
    Become(1);
  }

  void Become(std::uint64_t id) {
    EXPECT_TRUE(records.SaveIdentity(
        {.cluster = std::string(16, 'c'), .node = NodeId{id}, .incarnation = 100 + id}));
  }
  MarkedStore store() {
    return {
        .store = world.disk(), .writes = world.disk(), .logs = world.store(), .records = records};
  }
  Status Mark(env::FileSystem& disk) { return VolumeMarks(*data, disk).Write(store()); }
  std::optional<DiskFault::Kind> Fault() {
    const std::optional<DiskFault> fault = VolumeMarks(*data, files).Compare(store()).value();
    return fault ? std::optional(fault->kind) : std::nullopt;
  }

  const env::TemporaryFolder folder;
  env::PosixFileSystem files;
  const std::unique_ptr<DataDirectory> data = DataDirectory::Open(folder.path(), files).value();
  log::LogWorld world;
  LocalRecords records{world.disk()};
};

TEST(VolumeMarksTest, AMarkNoticesEachFlippedBitAndEachCut) {
  const NodeMark mark{.identity = {.cluster = "ab", .node = NodeId{2}, .incarnation = 3},
                      .generation = 4,
                      .written = 5,
                      .manifest = {.file = 6, .bytes = 7},
                      .others = {"a:1", "[::1]:2"}};
  const std::string text = mark.Encode();
  EXPECT_TRUE(text.starts_with(
      "node 2 3 6162\ngeneration 4\nstore 5 6 7\nother a:1\nother [::1]:2\nchecksum "));
  EXPECT_EQ(NodeMark::Decode(text).value(), mark);
  for (std::size_t bit = 0; bit < 8 * text.size(); ++bit) {
    std::string flipped = text;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    EXPECT_FALSE(NodeMark::Decode(flipped)) << bit;
    EXPECT_FALSE(NodeMark::Decode(text.substr(0, bit / 8))) << bit;
  }
}

TEST(DiskFaultTest, AMissingRightIsNoReasonForARepair) {
  const auto advises_repair = [](int error) {
    const DiskFault fault{.kind = DiskFault::Kind::kStore,
                          .what = env::SystemError(error, "open CURRENT").message()};
    return fault.Explain("data", /*can_rejoin=*/true).message().find("quorate repair") !=
           std::string::npos;
  };
  EXPECT_TRUE(advises_repair(EIO));
  EXPECT_FALSE(advises_repair(EACCES));
  EXPECT_FALSE(advises_repair(EMFILE));
}

TEST(VolumeMarksTest, NoPowerCutWhileMarkingLooksLikeAFault) {
  for (const bool names_stay : {false, true}) {
    for (std::uint64_t fatal = 1, ended = 1; ended != 0; ++fatal) {
      MarkedNode node;
      env::PowerCutFiles files(node.files, node.folder.path());
      files.EndAt(fatal);
      if (node.Mark(files)) {
        node.Become(2);  // It rejoins.
        ended = node.Mark(files) ? 0 : 1;
      }
      files.CutPower(names_stay ? files.unsynced() : 0, env::PowerCutFiles::Bytes::kTorn);
      node.world.disk().Crash(0);

      EXPECT_EQ(node.Fault(), std::nullopt) << fatal;
    }
  }
}

TEST(VolumeMarksTest, TheDiskOfOneReplicaIsNeededAsLongAsThatReplica) {
  MarkedNode node;
  const StorageId storage_id{5};
  const std::string mount = node.data->partition(storage_id);
  ASSERT_TRUE(node.world.store().Install(storage_id, {.replica = ReplicaId{1}, .incarnation = 1},
                                         {.term = Term{1}, .vote = {}, .commit = Lsn{9}},
                                         {.lsn = Lsn{9}, .term = Term{1}}, "members"));
  VolumeMarks marks(*node.data, node.files);
  marks.NoteVolume(mount);
  ASSERT_TRUE(marks.Write(node.store()));
  EXPECT_EQ(node.Fault(), std::nullopt);

  ASSERT_TRUE(WriteNodeMark(
      mount, {.identity = {.cluster = "x", .node = NodeId{1}, .incarnation = 7}}, node.files));
  EXPECT_EQ(node.Fault(), DiskFault::Kind::kForeign);
  ASSERT_TRUE(RemoveNodeMark(mount, node.files));
  EXPECT_EQ(node.Fault(), DiskFault::Kind::kObjects);
  ASSERT_TRUE(node.world.store().Destroy(storage_id));
  EXPECT_EQ(node.Fault(), std::nullopt);
}

TEST(VolumeMarksTest, TemporaryFilesDoNotPassForTheDisk) {
  MarkedNode node;
  ASSERT_TRUE(node.Mark(node.files));
  ASSERT_TRUE(RemoveNodeMark(node.data->partitions(), node.files));
  const std::string packs = node.data->partition(StorageId{5}) + "/objects/pack";
  ASSERT_TRUE(node.files.CreateDirectories(packs));
  ASSERT_TRUE(node.files.WriteFile(packs + "/tmp_pack_a", ""));
  EXPECT_EQ(node.Fault(), DiskFault::Kind::kObjects);

  ASSERT_TRUE(node.files.WriteFile(packs + "/pack-a.pack", ""));
  EXPECT_EQ(node.Fault(), DiskFault::Kind::kLabel);
}

TEST(VolumeMarksTest, ARunningNodeMarksNoBareMountPoint) {
  MarkedNode node;
  VolumeMarks marks(*node.data, node.files);
  ASSERT_TRUE(marks.Write(node.store()));
  ASSERT_TRUE(RemoveNodeMark(node.data->partitions(), node.files));
  marks.SetOthers({"b:1"});

  EXPECT_FALSE(marks.Write(node.store()));
  EXPECT_EQ(node.Fault(), DiskFault::Kind::kObjects);
}

}  // namespace
}  // namespace quorate::cluster
