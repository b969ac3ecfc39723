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

namespace quorate::service {
namespace {

constexpr std::size_t kTarBlock = 512;

std::string TarHeaderOf(const std::string& name, std::uint64_t size) {
  constexpr std::size_t kSumAt = 148;
  const bool is_folder = name.ends_with('/');
  std::string size_field = fmt::format("{:011o}", size) + '\0';
  if (size_field.size() > 12) {  // From 8 GiB on, GNU's binary form.
    size_field = std::string("\x80\0\0\0", 4);
    AppendBigEndian64(size_field, size);
  }
  std::string header = name;
  header.resize(100);
  header += fmt::format("{1:07o}{0}0000000{0}0000000{0}{2}00000000000{0}        {3}", '\0',
                        is_folder ? 0755 : 0644, size_field, is_folder ? '5' : '0');
  header.resize(257);
  header += "ustar  ";
  header.resize(kTarBlock);
  unsigned sum = 0;
  for (const char byte : header) {
    sum += static_cast<unsigned char>(byte);
  }
  return header.replace(kSumAt, 7, fmt::format("{:06o}", sum) + '\0');
}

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
      QUORATE_TRY(tar_(TarHeaderOf(folder, 0)));
    }
    if (!pack.empty()) {
      QUORATE_TRY(AddFile("objects/pack/pack-" + pack + ".pack", "all.pack"));
      QUORATE_TRY(AddFile("objects/pack/pack-" + pack + ".idx", "all.idx"));
    }
    return tar_(std::string(2 * kTarBlock, '\0'));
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
      QUORATE_TRY(node_.CheckWritable());
      return file->Append(bytes);
    }));
    QUORATE_TRY(file->Close());
    const std::string checksum = QUORATE_TRY(repo_.AskGit({.arguments = {"index-pack", path}}));
    return checksum.substr(0, checksum.find('\n'));
  }

  Status Pad(std::uint64_t size) {
    return tar_(std::string((kTarBlock - size % kTarBlock) % kTarBlock, '\0'));
  }

  Status AddText(const std::string& name, const std::string& text) {
    QUORATE_TRY(tar_(TarHeaderOf(name, text.size()) + text));
    return Pad(text.size());
  }

  Status AddFile(const std::string& name, const std::string& saved) {
    const std::string path = directory_ + "/" + saved;
    const std::uint64_t size = QUORATE_TRY(files_.FileSize(path));
    QUORATE_TRY(tar_(TarHeaderOf(name, size)));
    for (std::uint64_t offset = 0; offset < size; offset += kPieceBytes) {
      QUORATE_TRY(tar_(QUORATE_TRY(
          files_.ReadRange(path, offset, std::min<std::uint64_t>(kPieceBytes, size - offset)))));
    }
    return Pad(size);
  }

  cluster::Node& node_;
  env::FileSystem& files_;
  query::Repo& repo_;
  const query::Sink& tar_;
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
