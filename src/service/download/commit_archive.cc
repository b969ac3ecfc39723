#include "service/download/commit_archive.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "query/common/listing_cache.h"
#include "service/download/compressor.h"
#include "service/download/git_tar.h"
#include "service/download/shared_download.h"
#include "service/download/zip_writer.h"
#include "service/read/tag_view.h"

namespace quorate::service {
namespace {

// Replaces pointers in the stream. With a filter, Git would hold each LFS file in memory.
class LfsInserter final : public MemberSink {
 public:
  LfsInserter(const DownloadSource& source, const query::ArchiveSurvey& survey,
              std::unique_ptr<MemberSink> output)
      : source_(source), survey_(survey), output_(std::move(output)) {}

  Status Add(const ArchiveMember& member) override {
    const std::string_view path = member.path;
    const auto found = survey_.lfs_files.find(path.substr(path.find('/') + 1));
    is_replaced_ = found != survey_.lfs_files.end() && member.type == ArchiveMember::Type::kFile;
    if (!is_replaced_) {
      return output_->Add(member);
    }
    ArchiveMember file = member;
    file.size = found->second.size;
    QUORATE_TRY(output_->Add(file));
    return source_.StreamLfsFile(found->second, 0, file.size,
                                 [this](std::string_view bytes) { return output_->Append(bytes); });
  }

  Status Append(std::string_view content) override {
    return is_replaced_ ? Ok() : output_->Append(content);
  }
  Status Finish() override { return output_->Finish(); }

 private:
  const DownloadSource& source_;
  const query::ArchiveSurvey& survey_;
  const std::unique_ptr<MemberSink> output_;
  bool is_replaced_ = false;
};

std::unique_ptr<MemberSink> NewWriterOfFormat(const CommitArchiveOptions& options,
                                              const query::Sink& sink) {
  using Format = query::ArchiveOptions::Format;
  using Method = Compressor::Method;
  if (options.format == Format::kZip) {
    return NewZipWriter(options.commit.ToHex(), sink);
  }
  const Method method = options.format == Format::kTarGzip    ? Method::kGzip
                        : options.format == Format::kTarBzip2 ? Method::kBzip2
                                                              : Method::kNone;
  return NewGitTarJoiner(Compressor::Create(method, sink));
}

std::uint64_t MemoryOfWriter(const CommitArchiveOptions& options,
                             const query::ArchiveSurvey& survey) {
  using Format = query::ArchiveOptions::Format;
  constexpr std::uint64_t kZlibBytes = 512 << 10;
  constexpr std::uint64_t kBzip2Bytes = 8 << 20;
  if (options.format == Format::kZip) {
    return kZlibBytes + survey.path_bytes +
           survey.entries * (kZipMemberBytes + options.folder.size());
  }
  return options.format == Format::kTarBzip2 ? kBzip2Bytes : kZlibBytes;
}

Result<std::string> CachedGitVersion(query::Repo& repo) {
  if (std::optional<std::string> known = repo.caches().program_versions.Find("git")) {
    return *std::move(known);
  }
  std::string version = QUORATE_TRY(repo.AskGit({.arguments = {"version"}}));
  repo.caches().program_versions.Insert("git", version, version.size());
  return version;
}

}  // namespace

struct CommitArchive::Plan {
  Result<Sha256Digest> Fingerprint(const DownloadSource& source) const;
  Status Write(const DownloadSource& source, const query::Sink& sink) const;
  Status RunGit(query::Repo& repo, query::ArchiveOptions::Format format,
                const query::Sink& sink) const;

  CommitArchiveOptions options;
  query::ArchiveSurvey survey;
};

Result<CommitArchive> CommitArchive::Prepare(const DownloadSource& source,
                                             CommitArchiveOptions options) {
  source.worker.BeginDownload();
  query::ArchiveSurvey survey = QUORATE_TRY(
      query::SurveyArchive(source.repo, options.commit, options.path, options.with_lfs));
  for (const auto& [path, file] : survey.lfs_files) {
    QUORATE_TRY(source.repo.Step());
    QUORATE_TRY(source.CheckHasLfsFile(file, path));
  }
  auto plan = std::make_shared<const Plan>(std::move(options), std::move(survey));
  const Sha256Digest fingerprint = QUORATE_TRY(plan->Fingerprint(source));
  return CommitArchive(source, std::move(plan), fingerprint);
}

Status CommitArchive::Write(const query::Sink& sink) const {
  return ShareDownload(source_, fingerprint_.ToHex(), std::bind_front(&Plan::Write, plan_), sink);
}

Result<Sha256Digest> CommitArchive::Plan::Fingerprint(const DownloadSource& source) const {
  const std::string git_version = QUORATE_TRY(CachedGitVersion(source.repo));
  std::string tags;
  if (survey.may_substitute) {
    const RepositoryView view = QUORATE_TRY(ViewOf(*source.repository, source.snapshot));
    tags = QUORATE_TRY(DigestTagView(view)).ToHex();
  }
  return query::ListKey({options.commit.ToHex(), std::to_string(static_cast<int>(options.format)),
                         options.folder, options.path, survey.lfs_files.empty() ? "" : "lfs", tags,
                         git_version, Compressor::Versions()});
}

Status CommitArchive::Plan::Write(const DownloadSource& source, const query::Sink& sink) const {
  if (survey.lfs_files.empty()) {
    return RunGit(source.repo, options.format, sink);
  }
  query::MemoryCharge charge;
  std::unique_ptr<LfsInserter> inserter;
  std::unique_ptr<GitTarSplitter> splitter;
  const query::Sink split = [&](std::string_view bytes) -> Status {
    if (splitter == nullptr) {  // Only now, so that the queue for processes holds no memory.
      charge = QUORATE_TRY(source.repo.Charge(MemoryOfWriter(options, survey)));
      inserter = std::make_unique<LfsInserter>(source, survey, NewWriterOfFormat(options, sink));
      splitter = std::make_unique<GitTarSplitter>(*inserter);
    }
    return splitter->Write(bytes);
  };
  QUORATE_TRY(RunGit(source.repo, query::ArchiveOptions::Format::kTar, split));
  return splitter != nullptr ? splitter->Finish()
                             : Error(Code::kInternal, "git archive has written nothing");
}

Status CommitArchive::Plan::RunGit(query::Repo& repo, query::ArchiveOptions::Format format,
                                   const query::Sink& sink) const {
  query::ArchiveOptions archive{
      .format = format, .prefix = options.folder + "/", .with_tags = survey.may_substitute};
  if (!options.path.empty()) {
    archive.pathspecs = {":(literal)" + options.path};
  }
  return query::WriteArchive(repo, options.commit, archive, sink);
}

}  // namespace quorate::service
