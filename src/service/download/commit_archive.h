// CommitArchive: what `git archive` writes, with LFS files in place of their pointers
// (docs/using/downloads.md).
#pragma once

#include <string>
#include <utility>

#include "base/digest.h"
#include "base/result.h"
#include "query/processes/archive_survey.h"
#include "query/processes/git_tools.h"
#include "service/download/download_source.h"

namespace quorate::service {

struct CommitArchiveOptions {
  git::ObjectId commit;
  query::ArchiveOptions::Format format = query::ArchiveOptions::Format::kTar;
  std::string folder{};  // The name of the top folder, without a slash.
  std::string path{};    // An existing file or folder; empty: all.
  bool with_lfs = false;
};

// Belongs to the worker of its source.
class CommitArchive {
 public:
  // Fails like query::SurveyArchive() and DownloadSource::CheckHasLfsFile().
  static Result<CommitArchive> Prepare(const DownloadSource& source, CommitArchiveOptions options);

  // A digest of the inputs and programs from which Write() makes its bytes.
  Result<Sha256Digest> Fingerprint() const;
  Status Write(const query::Sink& sink) const;

 private:
  CommitArchive(const DownloadSource& source, CommitArchiveOptions options,
                query::ArchiveSurvey survey)
      : source_(source), options_(std::move(options)), survey_(std::move(survey)) {}

  Status RunGit(query::ArchiveOptions::Format format, const query::Sink& sink) const;

  DownloadSource source_;
  CommitArchiveOptions options_;
  query::ArchiveSurvey survey_;
};

}  // namespace quorate::service
