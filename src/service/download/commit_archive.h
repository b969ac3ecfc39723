// CommitArchive: what `git archive` writes, with LFS files in place of their pointers
// (docs/using/downloads.md).
#pragma once

#include <memory>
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
  const Sha256Digest& fingerprint() const { return fingerprint_; }
  // Shares the work with the requests for an archive of the same fingerprint (shared_download.h).
  Status Write(const query::Sink& sink) const;

 private:
  struct Plan;

  CommitArchive(const DownloadSource& source, std::shared_ptr<const Plan> plan,
                const Sha256Digest& fingerprint)
      : source_(source), plan_(std::move(plan)), fingerprint_(fingerprint) {}

  DownloadSource source_;
  std::shared_ptr<const Plan> plan_;
  Sha256Digest fingerprint_;
};

}  // namespace quorate::service
