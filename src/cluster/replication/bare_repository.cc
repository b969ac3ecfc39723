#include "cluster/replication/bare_repository.h"

#include <fmt/format.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/disk/data_directory.h"
#include "cluster/partition/partition.h"
#include "env/posix/hard_link.h"
#include "git/object/lfs_pointer.h"
#include "objects/git_lfs_layout.h"
#include "objects/lfs_store.h"
#include "objects/object_store.h"
#include "txn/snapshot.h"
#include "txn/stored_replica.h"

namespace quorate::cluster {
namespace {

// `lines` are further ones for the file.
Status WritePackedRefs(const txn::Snapshot& state, std::string lines, const std::string& path,
                       env::FileSystem& files) {
  constexpr std::size_t kPackedRefsPiece = 1 << 20;
  const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(files.NewFile(path));
  Status written = Ok();
  QUORATE_TRY(state.ForEachRef(kFirstRepository, "", [&](const txn::Ref& ref) {
    if (ref.value.symref.empty()) {
      lines += fmt::format("{} {}\n", ref.value.id.ToHex(), ref.name);
    }
    if (lines.size() >= kPackedRefsPiece) {
      written = file->Append(lines);
      lines.clear();
    }
    return written.has_value();
  }));
  QUORATE_TRY(written);
  QUORATE_TRY(file->Append(lines));
  return file->Close();
}

std::string ConfigOfBare(git::ObjectFormat format) {
  return fmt::format(
      "[core]\n\trepositoryformatversion = 1\n\tbare = true\n[extensions]\n\tobjectformat = {}\n",
      git::FormatName(format));
}

// For a file system without hard links. A crash leaves no part under the name `to`.
Status CopyLfsFileForGit(const std::string& from, const std::string& to, env::FileSystem& files) {
  const std::string part = to + ".part";
  QUORATE_TRY(CopyAndSync(from, part, files));
  return files.Rename(part, to);
}

Status OfferLfsFileToGit(const std::string& root, const Sha256Digest& id, env::FileSystem& files) {
  const std::string from = root + "/" + objects::NameOfLfsFile(id);
  const std::string to = root + "/" + objects::NameInGitLfs(id);
  if (files.Exists(to)) {
    return Ok();
  }
  QUORATE_TRY(files.CreateDirectories(to.substr(0, to.rfind('/'))));
  return env::MakeHardLink(from, to) ? Ok() : CopyLfsFileForGit(from, to, files);
}

}  // namespace

Result<std::vector<Sha256Digest>> ListLfsFilesOfFolder(const std::string& root,
                                                       env::FileSystem& files) {
  std::vector<Sha256Digest> ids;
  const std::string top = root + "/lfs/";
  if (!files.Exists(top)) {
    return ids;
  }
  for (const std::string& folder : QUORATE_TRY(files.List(top))) {
    if (folder.size() != 2) {
      continue;
    }
    for (const std::string& name : QUORATE_TRY(files.List(top + folder))) {
      if (const std::optional<Sha256Digest> id = git::ParseLfsId(name)) {
        ids.push_back(*id);
      }
    }
  }
  return ids;
}

// One file that fails does not keep the others back.
Status OfferLfsFilesToGit(const std::string& root, env::FileSystem& files) {
  Status first;
  for (const Sha256Digest& id : QUORATE_TRY(ListLfsFilesOfFolder(root, files))) {
    const Status offered = OfferLfsFileToGit(root, id, files);
    first = first ? offered : first;
  }
  return first;
}

Status MakeBareRepository(StorageId storage_id, const std::string& root, const NodeStores& stores,
                          const NodeEnv& env) {
  if (const Result<std::uint64_t> size = env.files.FileSize(root + "/HEAD"); size && *size > 0) {
    return Ok();
  }
  const txn::Snapshot state = QUORATE_TRY(txn::Snapshot::Take(storage_id, *stores.store));
  const auto info = QUORATE_TRY(txn::FindLoggedRepository(state, *stores.logs, kFirstRepository));
  if (!info) {
    return Ok();
  }
  const std::unique_ptr<objects::ObjectStore> objects = QUORATE_TRY(
      objects::ObjectStore::Open(root, info->format, env.files, env.children, env.random, {}));
  QUORATE_TRY(txn::InstallLoggedObjects(state, *stores.logs, *objects));
  std::string unapplied;
  const auto add = [&unapplied](Lsn lsn, const std::string& name, const txn::RefValue& value) {
    if (value.symref.empty()) {
      unapplied += fmt::format("{} refs/unapplied/{}/{}\n", value.id.ToHex(), lsn.value, name);
    }
  };
  if (const Status read = txn::InstallUnappliedObjects(state, *stores.logs, *objects, add); !read) {
    env.logger.Warn("replica set aside: its folder lacks the end of its log",
                    {{"path", root}, {"reason", read.error().ToString()}});
  }
  QUORATE_TRY(objects->Flush());
  // Before HEAD, so that a clone finds them at once. The caller repeats it, and reports a failure.
  static_cast<void>(OfferLfsFilesToGit(root, env.files));
  QUORATE_TRY(env.files.CreateDirectories(root + "/objects"));
  QUORATE_TRY(env.files.CreateDirectories(root + "/refs"));
  QUORATE_TRY(WritePackedRefs(state, std::move(unapplied), root + "/packed-refs", env.files));
  QUORATE_TRY(env.files.WriteFile(root + "/config", ConfigOfBare(info->format)));
  QUORATE_TRY(env.files.SyncFileSystem(root));
  const txn::RefValue& head = info->head;
  return env.files.WriteFile(
      root + "/HEAD", (head.symref.empty() ? head.id.ToHex() : "ref: " + head.symref) + "\n");
}

}  // namespace quorate::cluster
