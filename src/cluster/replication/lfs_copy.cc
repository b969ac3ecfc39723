#include "cluster/replication/lfs_copy.h"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/common/replica_ids.h"
#include "cluster/disk/local_records.h"
#include "cluster/partition/partition_calls.h"
#include "cluster/transfer/pack_parts.h"
#include "cluster/transfer/transfer.h"
#include "consensus/conf_state.h"
#include "env/device_error.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

// For LfsStore::Copy(), whose other errors are those of this node.
Result<std::string> PieceOrCorruption(Result<std::string> piece) {
  return piece || piece.error().code() == Code::kCancelled || env::IsShortage(piece)
             ? std::move(piece)
             : Error(Code::kCorruption, piece.error().message());
}

Status ForEachFileOnDisk(const txn::Snapshot& state,
                         const std::function<Status(const txn::LfsFile&)>& visit) {
  return txn::ForEachLfsFile(state, [&visit](const txn::LfsFile& file) {
    return file.is_in_bucket() ? Ok() : visit(file);
  });
}

class LfsCopier {
 public:
  LfsCopier(const CopyRequest& request, CheckpointClient& source, const LfsCopyDeps& deps)
      : request_(request), source_(source), deps_(deps) {}

  Result<std::uint64_t> Run(const txn::Snapshot& copied) {
    const bool has_old = request_.old != nullptr && request_.old->has_objects();
    // Links come first, so that one sync of the journal covers many.
    QUORATE_TRY(ForEachFileOnDisk(copied, [&](const txn::LfsFile& file) {
      all_ += file.size;
      const bool is_linked = has_old && deps_.to.Link(request_.old->objects().lfs(), file.id);
      if (!is_linked) {
        LinkFromRelative(file.id);  // Otherwise it is sent, within the limits of the disk.
      }
      return CheckCancelled();
    }));
    // What is not done yet counts as needing space, so the files that are here come before any transfer.
    QUORATE_TRY(ForEachFileOnDisk(copied, [this](const txn::LfsFile& file) {
      if (!IsHere(file)) {
        return Ok();
      }
      return deps_.to.Adopt(file.id, file.size) ? Report(done_ += file.size) : AddMissing(file);
    }));
    QUORATE_TRY(ForEachFileOnDisk(copied, [this](const txn::LfsFile& file) {
      return IsHere(file) ? Ok() : AddMissing(file);
    }));
    QUORATE_TRY(CopyMissing());
    return sent_;
  }

 private:
  static constexpr std::size_t kLocalPieceBytes = 1 << 20;
  static constexpr std::size_t kExpectedFilesMax = 4096;

  Status CheckCancelled() const {
    if (request_.cancelled && request_.cancelled()) {
      return Error(Code::kCancelled, "the copy of a partition was cancelled");
    }
    return Ok();
  }

  bool IsHere(const txn::LfsFile& file) const {
    return deps_.env.files.Exists(deps_.to.PathOf(file.id));
  }

  Status AddMissing(const txn::LfsFile& file) {
    missing_.push_back(file);
    return missing_.size() < kExpectedFilesMax ? Ok() : CopyMissing();
  }

  // The copy may replace a replica that shared a damaged file with them.
  void LinkFromRelative(const Sha256Digest& id) const {
    if (request_.relatives.empty() || deps_.env.files.Exists(deps_.to.PathOf(id))) {
      return;
    }
    for (const std::string& root : request_.relatives) {
      const objects::LfsStore relative(root, deps_.env.files, deps_.env.random, 0);
      if (relative.Check(id, [this](std::size_t) { return CheckCancelled(); }) &&
          deps_.to.Link(relative, id)) {
        return;
      }
    }
  }

  Status Report(std::uint64_t done) const {
    QUORATE_TRY(CheckCancelled());
    if (request_.on_progress) {
      request_.on_progress(done, all_);
    }
    return Ok();
  }

  Status CopyMissing() {
    std::vector<objects::StoredFile> expected;
    expected.reserve(missing_.size());
    for (const txn::LfsFile& file : missing_) {
      expected.push_back({.name = objects::NameOfLfsFile(file.id), .size = file.size});
    }
    source_.Expect(expected);
    for (const txn::LfsFile& file : std::exchange(missing_, {})) {
      if (!QUORATE_TRY(CopyFromAnywhere(file))) {
        deps_.to.NoteLost(file.id);
        deps_.env.logger.Fail("LFS file not copied: no replica that answers has it intact",
                              {{"partition", request_.partition.value}, {"file", file.id.ToHex()}});
      }
      done_ += file.size;
    }
    return Ok();
  }

  // These return whether they have found the file intact.
  Result<bool> CopyFromAnywhere(const txn::LfsFile& file) {
    const auto read = [&](std::uint64_t offset) {
      return source_.Read(objects::NameOfLfsFile(file.id), offset);
    };
    if (QUORATE_TRY(CopyWith(file, read))) {
      return true;
    }
    ReportDamage(deps_.links, request_.from, request_.partition);
    return QUORATE_TRY(CopyFromFormerReplicas(file)) || QUORATE_TRY(CopyFromMembers(file));
  }

  // The switch to the copy may delete them.
  Result<bool> CopyFromFormerReplicas(const txn::LfsFile& file) {
    for (StorageId storage_id = FirstStorageId(request_.partition);
         storage_id < request_.storage_id; storage_id = NextStorageId(storage_id)) {
      const std::string path =
          deps_.data.partition(storage_id) + "/" + objects::NameOfLfsFile(file.id);
      const auto read = [&](std::uint64_t offset) {
        return PieceOrCorruption(deps_.env.files.ReadRange(path, offset, kLocalPieceBytes));
      };
      if (QUORATE_TRY(CopyWith(file, read))) {
        return true;
      }
    }
    return false;
  }

  Result<bool> CopyFromMembers(const txn::LfsFile& file) {
    const auto members = QUORATE_TRY(consensus::ConfState::Decode(source_.opened().conf_state));
    for (const NodeId node : NodesBut(request_.from, members.voters, members.learners)) {
      if (deps_.links.Reaches(node) && QUORATE_TRY(CopyFromMember(node, file))) {
        return true;
      }
    }
    return false;
  }

  Result<bool> CopyWith(const txn::LfsFile& file, const objects::ReadLfsPiece& read) {
    const auto counted = [&](std::uint64_t offset) -> Result<std::string> {
      QUORATE_TRY(Report(done_ + offset));
      std::string piece = offset < file.size ? QUORATE_TRY(read(offset)) : "";
      sent_ += piece.size();
      return piece;
    };
    const Status copied = deps_.to.Copy(
        {.digest = file.id, .entry = {}, .kind = objects::PackKind::kLfsFile}, counted);
    if (!copied && copied.error().code() != Code::kCorruption) {
      return copied.error();
    }
    return copied.has_value();
  }

  Result<bool> CopyFromMember(NodeId node, const txn::LfsFile& file) {
    const std::string name = NameOfPart(file.id, objects::PackPart::kLfsFile);
    Transfer transfer(SourceOfParts(node, request_.partition), deps_.links, deps_.windows,
                      request_.cancelled);
    transfer.Expect({{.name = name, .size = file.size}});
    return CopyWith(file, [&](std::uint64_t offset) -> Result<std::string> {
      std::string piece = QUORATE_TRY(PieceOrCorruption(transfer.Read(name, offset)));
      QUORATE_TRY(request_.on_piece ? request_.on_piece(piece.size()) : Ok());
      return piece;
    });
  }

  const CopyRequest& request_;
  CheckpointClient& source_;
  const LfsCopyDeps& deps_;
  std::vector<txn::LfsFile> missing_;
  std::uint64_t all_ = 0;  // These three count bytes.
  std::uint64_t done_ = 0;
  std::uint64_t sent_ = 0;
};

}  // namespace

Result<std::uint64_t> CopyLfsFiles(const CopyRequest& request, const txn::Snapshot& copied,
                                   CheckpointClient& source, const LfsCopyDeps& deps) {
  return LfsCopier(request, source, deps).Run(copied);
}

}  // namespace quorate::cluster
