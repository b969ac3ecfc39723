#include "exporter/bare_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "env/posix/hard_link.h"
#include "exporter/selection.h"
#include "git/config/import_marks.h"
#include "git/config/purge_list_file.h"
#include "git/object/lfs_pointer.h"
#include "git/ref_name.h"
#include "git/view.h"
#include "objects/git_lfs_layout.h"
#include "objects/lfs_store.h"
#include "objects/reached_objects.h"

namespace quorate::exporter {
namespace {

class BareWriter {
 public:
  BareWriter(Image& image, const ImageFiles& from, const std::string& path, const ExportEnv& env,
             Report& report)
      : image_(image), from_(from), path_(path), env_(env), report_(report) {}

  Status Run() {
    Step("following the references");
    const auto objects = QUORATE_TRY(objects::ReachedObjects::Open(
        from_.store, from_.is_verified, env_.files, env_.children, env_.random));
    QUORATE_TRY(Select(image_, *objects, report_));
    QUORATE_TRY(WriteRefs());
    QUORATE_TRY(CheckRefs());
    QUORATE_TRY(WriteConfig());
    Step("writing and checking the packs");
    report_.bytes =
        QUORATE_TRY(objects->WriteTo(path_ + "/objects", std::bind_front(&BareWriter::Copy, this)));
    for (const Sha256Digest& id : image_.lfs_files) {
      Step(fmt::format("LFS file {} of {}", report_.lfs_files + 1, image_.lfs_files.size()));
      QUORATE_TRY(AddLfsFile(id));
    }
    return WritePurgeList(*objects);
  }

 private:
  void Step(std::string_view step) {
    env_.reporter.OnStep(fmt::format("{}: {}", report_.name, step));
  }

  // All references are packed, so that no file system limits their names.
  Status WriteRefs() {
    const auto found = image_.refs.extract(kHeadName);
    const txn::RefValue head =
        found ? found.mapped() : txn::RefValue{.id = {}, .peeled = {}, .symref = "refs/heads/main"};
    const auto writer =
        QUORATE_TRY(git::ViewWriter::Create(env_.files, {.path = path_,
                                                         .format = image_.format,
                                                         .head_symref_target = head.symref,
                                                         .head_id = head.id}));
    for (const auto& [name, value] : image_.refs) {
      if (!value.symref.empty() &&
          (!git::IsValidRefName(name) || git::HasLongRefComponent(name + kRoomForTemporary))) {
        report_.warnings.push_back(fmt::format(
            "{} is left out: it is a symbolic reference to {}, and no file can have its name", name,
            value.symref));
        continue;
      }
      QUORATE_TRY(writer->Add(
          {.name = name, .id = value.id, .peeled = value.peeled, .symref_target = value.symref}));
      ++report_.references;
    }
    QUORATE_TRY(writer->Finish());
    return env_.files.RemoveAll(path_ + "/objects/info/alternates");
  }

  Status CheckRefs() {
    const std::string path = path_ + "/packed-refs";
    std::string written;
    QUORATE_TRY(ReadPieces(path, [&written](std::string_view piece) {
      written += piece;
      return Ok();
    }));
    std::size_t at = 0;
    for (const auto& [name, value] : image_.refs) {
      at = value.symref.empty() ? written.find(fmt::format("\n{} {}\n", value.id.ToHex(), name), at)
                                : at;
      if (at == std::string::npos) {
        return Error(Code::kCorruption, fmt::format("{} lacks {}", path, name));
      }
    }
    return Ok();
  }

  // Replaces that of a view. Hidden references stay hidden if Git serves the result.
  Status WriteConfig() {
    const bool is_sha1 = image_.format == git::ObjectFormat::kSha1;
    std::string text =
        fmt::format("[core]\n\trepositoryformatversion = {}\n\tbare = true\n{}", is_sha1 ? 0 : 1,
                    is_sha1 ? "" : "[extensions]\n\tobjectformat = sha256\n");
    for (const std::string name : {"transfer.hiderefs", "uploadpack.hiderefs"}) {
      if (const std::vector<std::string>& values = image_.config[name]; !values.empty()) {
        text += git::RenderConfigEntries({{.name = name, .values = values}});
        report_.warnings.push_back(
            fmt::format("its setting {} hides references from clones", name));
      }
    }
    const std::vector<std::string>& state = image_.config[std::string(git::kImportStateVariable)];
    if (!state.empty() && state.back() == git::kImportUnfinished) {
      report_.warnings.emplace_back("its import into the server had not finished");
    }
    // Otherwise ext4 would write the new file to the disk at once.
    QUORATE_TRY(env_.files.RemoveAll(path_ + "/config"));
    return env_.files.WriteFile(path_ + "/config", text);
  }

  // Leaves out what the result has, because an import would refuse the result otherwise.
  Status WritePurgeList(const objects::ReachedObjects& objects) {
    std::string text;
    for (const git::ObjectId& id : image_.refused) {
      const std::optional<Sha256Digest> file = git::ParseLfsId(id.ToHex());
      if (!objects.Contains(id) && !(file && image_.lfs_files.contains(*file))) {
        text += id.ToHex() + "\n";
      }
    }
    return text.empty() ? Ok() : env_.files.WriteFile(path_ + "/" + git::kPurgeListFile, text);
  }

  Status AddLfsFile(const Sha256Digest& id) {
    const std::string path = path_ + "/" + objects::NameInGitLfs(id);
    QUORATE_TRY(env_.files.CreateDirectories(path.substr(0, path.rfind('/'))));
    Status copied = CopyLfsFile(id, path);
    if (copied || copied.error().code() == Code::kResourceExhausted) {
      return copied;
    }
    report_.errors.push_back(
        fmt::format("LFS file {} is left out: {}", id.ToHex(), copied.error().message()));
    return env_.files.RemoveAll(path);
  }

  Status CopyLfsFile(const Sha256Digest& id, const std::string& to) {
    std::string source = from_.store.lfs().PathOf(id);
    if (!from_.original.empty() && !env_.files.Exists(source)) {
      source = from_.original + "/" + objects::NameOfLfsFile(id);
    }
    const bool is_here = env_.files.Exists(source);
    if (!is_here && image_.has_files_in_bucket && !env_.fetch_from_bucket) {
      return Error(Code::kNotFound, "it is not on this disk; for the LFS bucket, add --config");
    }
    QUORATE_TRY(is_here || !env_.fetch_from_bucket ? Copy(source, to)
                                                   : env_.fetch_from_bucket(id, to));
    Sha256Hasher hasher;
    const std::uint64_t size = QUORATE_TRY(ReadPieces(to, [&hasher](std::string_view piece) {
      hasher.Update(piece);
      return Ok();
    }));
    if (hasher.Finish() != id) {
      return Error(Code::kCorruption, "its bytes have changed");
    }
    ++report_.lfs_files;
    report_.bytes += size;
    return Ok();
  }

  Status Copy(const std::string& from, const std::string& to) {
    if (from_.original.empty() && env::MakeHardLink(from, to)) {
      return Ok();
    }
    const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(env_.files.NewFile(to));
    QUORATE_TRY(ReadPieces(from, [&file](std::string_view piece) { return file->Append(piece); }));
    return file->Close();
  }

  // Returns the size.
  Result<std::uint64_t> ReadPieces(const std::string& path,
                                   const std::function<Status(std::string_view)>& sink) {
    constexpr std::uint64_t kPieceBytes = 256 << 10;
    const std::uint64_t size = QUORATE_TRY(env_.files.FileSize(path));
    for (std::uint64_t at = 0; at < size; at += kPieceBytes) {
      const std::string piece =
          QUORATE_TRY(env_.files.ReadRange(path, at, std::min(kPieceBytes, size - at)));
      QUORATE_TRY(sink(piece));
    }
    return size;
  }

  static constexpr const char* kRoomForTemporary =
      ".tmp-4194304-1000000";  // env::FileSystem::WriteFile()

  Image& image_;
  const ImageFiles& from_;
  const std::string& path_;
  const ExportEnv& env_;
  Report& report_;
};

}  // namespace

Status WriteBare(Image& image, const ImageFiles& from, const std::string& path,
                 const ExportEnv& env, Report& report) {
  return BareWriter(image, from, path, env, report).Run();
}

}  // namespace quorate::exporter
