#include "service/import/snapshot_tar.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "env/file_system.h"
#include "service/import/tar.h"

namespace quorate::service {
namespace {

class SnapshotWriter {
 public:
  SnapshotWriter(Worker& worker, query::Repo& repo, const query::Sink& tar)
      : node_(worker.services().deps.node),
        files_(worker.services().deps.files),
        repo_(repo),
        tar_(tar) {}
  ~SnapshotWriter() {
    static_cast<void>(files_.RemoveAll(directory_));
  }  // The next start does it, too.
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  Status Run() {
    QUORATE_TRY(files_.CreateDirectories(directory_));
    std::string tips = QUORATE_TRY(SaveRefs());
    const std::string pack = tips.empty() ? "" : QUORATE_TRY(SavePack(std::move(tips)));
    QUORATE_TRY(AddText("HEAD", QUORATE_TRY(HeadFile())));
    QUORATE_TRY(AddText("config", BareConfig(repo_.format())));
    QUORATE_TRY(AddFile("packed-refs", "refs"));
    for (const char* const folder : {"refs/", "objects/", "objects/pack/"}) {
      QUORATE_TRY(tar_.Add({.type = TarEntry::Type::kFolder, .name = folder, .permissions = 0755}));
    }
    if (!pack.empty()) {
      QUORATE_TRY(AddFile("objects/pack/pack-" + pack + ".pack", "all.pack"));
      QUORATE_TRY(AddFile("objects/pack/pack-" + pack + ".idx", "all.idx"));
    }
    return tar_.Finish();
  }

 private:
  static constexpr std::size_t kPieceBytes = 256 << 10;

  Result<std::string> HeadFile() {
    const std::string target = QUORATE_TRY(repo_.host().HeadTarget());
    const std::optional<query::Ref> detached =
        target.empty() ? QUORATE_TRY(repo_.host().FindRef("HEAD")) : std::nullopt;
    return (detached ? detached->id.ToHex() : "ref: " + target) + "\n";
  }

  // Returns their values, one in each line.
  Result<std::string> SaveRefs() {
    const std::unique_ptr<env::WritableFile> file =
        QUORATE_TRY(files_.NewFile(directory_ + "/refs"));
    std::string lines = "# pack-refs with: peeled fully-peeled sorted \n";
    std::string tips;
    QUORATE_TRY(repo_.host().ForEachRef("refs/", "", [&](const query::Ref& ref) -> Status {
      tips += ref.id.ToHex() + "\n";
      lines += ref.id.ToHex() + " " + ref.name + "\n";
      lines += ref.peeled ? "^" + ref.peeled->ToHex() + "\n" : "";
      QUORATE_TRY(lines.size() < kPieceBytes ? Ok() : file->Append(std::exchange(lines, {})));
      return repo_.Step();
    }));
    QUORATE_TRY(file->Append(lines));
    QUORATE_TRY(file->Close());
    return tips;
  }

  // Returns its checksum. Indexing it also shows a damaged object.
  Result<std::string> SavePack(std::string tips) {
    const std::string path = directory_ + "/all.pack";
    const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(files_.NewFile(path));
    const query::GitCommand pack{
        .arguments = {"pack-objects", "--revs", "--stdout", "--delta-base-offset", "--quiet"},
        .input = std::move(tips)};
    QUORATE_TRY(repo_.RunGit(pack, [&](std::string_view bytes) -> Status {
      QUORATE_TRY(node_.repositories().CheckWritable());
      return file->Append(bytes);
    }));
    QUORATE_TRY(file->Close());
    const std::string checksum = QUORATE_TRY(repo_.AskGit({.arguments = {"index-pack", path}}));
    return checksum.substr(0, checksum.find('\n'));
  }

  Status AddText(const std::string& name, const std::string& text) {
    QUORATE_TRY(tar_.Add({.name = name, .size = text.size()}));
    return tar_.Append(text);
  }

  Status AddFile(const std::string& name, const std::string& saved) {
    const std::string path = directory_ + "/" + saved;
    const std::uint64_t size = QUORATE_TRY(files_.FileSize(path));
    QUORATE_TRY(tar_.Add({.name = name, .size = size}));
    for (std::uint64_t offset = 0; offset < size; offset += kPieceBytes) {
      QUORATE_TRY(tar_.Append(QUORATE_TRY(
          files_.ReadRange(path, offset, std::min<std::uint64_t>(kPieceBytes, size - offset)))));
    }
    return Ok();
  }

  cluster::Node& node_;
  env::FileSystem& files_;
  query::Repo& repo_;
  TarWriter tar_;
  const std::string directory_ =
      node_.views_directory() + "/snapshot-" + HexEncode(node_.meta().NewTransactionId().bytes);
};

}  // namespace

std::string BareConfig(git::ObjectFormat format) {
  const bool is_sha256 = format == git::ObjectFormat::kSha256;
  return fmt::format("[core]\n\trepositoryformatversion = {}\n\tfilemode = true\n\tbare = true\n{}",
                     is_sha256 ? 1 : 0, is_sha256 ? "[extensions]\n\tobjectformat = sha256\n" : "");
}

Status WriteSnapshotTar(Worker& worker, query::Repo& repo, const query::Sink& tar) {
  return SnapshotWriter(worker, repo, tar).Run();
}

}  // namespace quorate::service
