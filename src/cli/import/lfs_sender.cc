#include "cli/import/lfs_sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <ios>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "cli/import/lfs_complaints.h"
#include "cli/import/lfs_download.h"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kLfsFilesAtOnce = 500;
constexpr const char* kLostLfsFile =
    "the source has lost it, or its copy is damaged; --lfs-folder names another store";

// Empty at the end, and after an error.
std::string NextPieceOf(std::ifstream& file) {
  std::string piece(std::size_t{256} << 10, '\0');
  file.read(piece.data(), static_cast<std::streamsize>(piece.size()));
  piece.resize(static_cast<std::size_t>(file.gcount()));
  return piece;
}

std::string DigestOfFile(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  Sha256Hasher hasher;
  for (std::string piece = NextPieceOf(file); !piece.empty(); piece = NextPieceOf(file)) {
    hasher.Update(piece);
  }
  return hasher.Finish().ToHex();
}

std::span<const LfsFile> BatchAt(const std::vector<LfsFile>& files, std::size_t first) {
  return std::span(files).subspan(first, std::min(kLfsFilesAtOnce, files.size() - first));
}

}  // namespace

LfsSender::LfsSender(const ImportSource& source, const std::string& common_store,
                     bool allows_missing, Destination& destination, ImportReport& report,
                     const ShowProgress& progress)
    : source_(source),
      allows_missing_(allows_missing),
      destination_(destination),
      report_(report),
      progress_(progress) {
  for (const fs::path& objects : source.folder.ObjectFolders()) {
    stores_.push_back(objects.parent_path() / "lfs" / "objects");
  }
  if (const auto storage = source.config.find("lfs.storage"); storage != source.config.end()) {
    stores_.push_back(source.folder.common_dir / storage->second / "objects");
  }
  if (!common_store.empty()) {
    const fs::path store = common_store;
    stores_.insert(stores_.end(), {store, store / "objects", store / "lfs" / "objects"});
  }
}

Result<std::vector<LfsFile>> LfsSender::Send(const std::vector<LfsFile>& files) {
  missing_.clear();
  for (std::size_t first = 0; first < files.size(); first += kLfsFilesAtOnce) {
    std::vector<LfsFile> elsewhere;
    for (const LfsFile& file : QUORATE_TRY(FindNeeded(BatchAt(files, first)))) {
      if (const std::optional<fs::path> path = FindStored(file, /*hashes=*/true)) {
        QUORATE_TRY(Upload(file, *path));
      } else if (LfsDownload::HasServer(source_)) {
        elsewhere.push_back(file);
      } else {
        NoteMissing(file, kLostLfsFile);
      }
    }
    QUORATE_TRY(elsewhere.empty() ? Ok() : SendFromServers(elsewhere));
  }
  std::vector<LfsFile> stored = files;
  std::erase_if(stored, [this](const LfsFile& file) {
    return missing_.contains({file.id, file.size});
  });
  return stored;
}

Status LfsSender::Count(const std::vector<LfsFile>& files, bool repository_exists) {
  for (std::size_t first = 0; first < files.size(); first += kLfsFilesAtOnce) {
    const std::span<const LfsFile> batch = BatchAt(files, first);
    const std::vector<LfsFile> needed = repository_exists ? QUORATE_TRY(FindNeeded(batch))
                                                          : std::vector(batch.begin(), batch.end());
    for (const LfsFile& file : needed) {
      if (LfsDownload::HasServer(source_) || FindStored(file, /*hashes=*/false)) {
        report_.lfs_files_sent += 1;
      } else {
        NoteMissing(file, kLostLfsFile);
      }
    }
  }
  return Ok();
}

Result<std::vector<LfsFile>> LfsSender::FindNeeded(std::span<const LfsFile> files) {
  const std::vector<Destination::LfsNeed> needs = QUORATE_TRY(destination_.AskForLfsFiles(files));
  std::vector<LfsFile> needed;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (!needs[i].refusal.empty()) {
      NoteMissing(files[i], "the server refuses it: " + needs[i].refusal);
    } else if (needs[i].is_needed) {
      needed.push_back(files[i]);
    }
  }
  return needed;
}

// The layouts of git-lfs, of GitLab and Gitea, and of a flat folder.
std::optional<fs::path> LfsSender::FindStored(const LfsFile& file, bool hashes) const {
  const fs::path fan_out = fs::path(file.id.substr(0, 2)) / file.id.substr(2, 2);
  for (const fs::path& store : stores_) {
    for (const fs::path& path :
         {store / fan_out / file.id, store / fan_out / file.id.substr(4), store / file.id}) {
      std::error_code absent;
      if (fs::file_size(path, absent) == file.size && (!hashes || DigestOfFile(path) == file.id)) {
        return path;
      }
    }
  }
  return std::nullopt;
}

Status LfsSender::SendFromServers(const std::vector<LfsFile>& files) {
  progress_(fmt::format("getting {} LFS files from the source", files.size()));
  LfsDownload download(source_);
  const LfsDownload::Outcome outcome = QUORATE_TRY(download.Fetch(files));
  Status done = Ok();  // What has arrived is uploaded even so, because the source may have a quota.
  for (const LfsFile& file : files) {
    std::error_code absent;
    const auto lost = outcome.reasons.find(file.id);
    if (lost != outcome.reasons.end() && outcome.source_fails && !allows_missing_) {
      done =
          Error(Code::kInternal,
                fmt::format(
                    "cannot get the LFS file {} from the source: {}; {} imports without such files",
                    file.path, lost->second, kAllowMissingLfs));
    } else if (lost != outcome.reasons.end()) {
      NoteMissing(file,
                  fmt::format("{}: {}", git::DescribeLfsFault(JudgeLfsComplaint(lost->second)),
                              lost->second));
    } else if (fs::file_size(download.PathOf(file), absent) != file.size) {
      NoteMissing(file, "its pointer has a wrong size");
    } else {
      QUORATE_TRY(Upload(file, download.PathOf(file)));
    }
  }
  return done;
}

Status LfsSender::Upload(const LfsFile& file, const fs::path& path) {
  std::ifstream stream(path, std::ios::binary);
  std::uint64_t left = file.size;
  const ApiClient::NextPiece next = [&]() -> Result<std::string> {
    std::string piece = NextPieceOf(stream);
    if (piece.size() > left || (piece.empty() && left > 0)) {
      return Error(Code::kInternal, fmt::format("cannot read {}", path.string()));
    }
    left -= piece.size();
    report_.bytes_sent += piece.size();
    progress_(fmt::format("{} sent, {} of {} LFS files", MebibytesText(report_.bytes_sent),
                          report_.lfs_files_sent, report_.lfs_files));
    return piece;
  };
  if (Status sent = destination_.UploadLfsFile(file, next); !sent) {
    return std::move(sent).error().Wrap("upload the LFS file " + file.path);
  }
  uploaded_.insert(file.id);
  report_.lfs_files_sent = uploaded_.size();
  return Ok();
}

void LfsSender::NoteMissing(const LfsFile& file, std::string reason) {
  missing_.emplace(file.id, file.size);
  report_.left_out.push_back({.kind = Omission::Kind::kLfsFile,
                              .name = fmt::format("{} ({})", file.path, file.id),
                              .reason = std::move(reason),
                              .is_missing = !allows_missing_});
}

}  // namespace quorate::cli
