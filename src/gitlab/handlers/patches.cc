// The RPCs that return the hunks of each changed file, within the caller's limits.
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/files/patch.h"
#include "query/files/tree.h"
#include "query/history/revision.h"

namespace quorate::gitlab {
namespace {

using query::Change;
using query::Patch;
using query::PatchOptions;

// Gitaly's bounds on the limits of a request.
constexpr std::int64_t kPatchBytesMax = 512'000;
constexpr std::int64_t kBytesPerFile = 5120;
constexpr std::int64_t kLinesPerFile = 50;

PatchOptions::Whitespace WhitespaceOf(int mode) {
  using Whitespace = PatchOptions::Whitespace;
  return mode == 1   ? Whitespace::kAmountIgnored
         : mode == 2 ? Whitespace::kIgnored
                     : Whitespace::kCounts;
}

// Decides which patches of a diff are shown.
class DiffLimits {
 public:
  explicit DiffLimits(const gitaly::CommitDiffRequest& request) : request_(request) {}

  // Counts the next file. Marks the response, and empties the patch if it is left out.
  void Apply(const std::string& path, std::string& patch, gitaly::CommitDiffResponse& response) {
    constexpr std::int64_t kSafeFilesMax = 500;
    constexpr std::int64_t kFilesMax = 5000;
    const auto [lines, bytes] = Measure(patch);
    files_ += 1;
    lines_ += lines;
    bytes_ += bytes;
    patch.resize(overflowed_ ? 0 : patch.size());
    const auto leave_out = [&, lines = lines] {
      lines_ -= lines;
      bytes_ -= std::ssize(patch);
      patch.clear();
    };
    const auto bounded = [](std::int64_t asked, std::int64_t bound) {
      return std::min(asked, bound);
    };
    if (request_.collapse_diffs() && lines > 0 &&
        (files_ > bounded(request_.safe_max_files(), kSafeFilesMax) ||
         lines_ > bounded(request_.safe_max_lines(), kSafeFilesMax * kLinesPerFile) ||
         bytes_ > bounded(request_.safe_max_bytes(), kSafeFilesMax * kBytesPerFile))) {
      leave_out();
      response.set_collapsed(true);
    }
    if (request_.enforce_limits() && std::ssize(patch) >= PatchBytesFor(path)) {
      leave_out();
      response.set_too_large(true);
    }
    if (request_.enforce_limits() &&
        (files_ > bounded(request_.max_files(), kFilesMax) ||
         lines_ >= bounded(request_.max_lines(), kFilesMax * kLinesPerFile) ||
         bytes_ >= bounded(request_.max_bytes(), kFilesMax * kBytesPerFile))) {
      patch.clear();
      overflowed_ = true;
      response.set_overflow_marker(true);
    }
  }

 private:
  // The headers of hunks do not count.
  static std::pair<std::int64_t, std::int64_t> Measure(std::string_view patch) {
    std::pair<std::int64_t, std::int64_t> counts;
    while (!patch.empty()) {
      if (const std::string_view line = TakeLine(patch); !line.starts_with("@@")) {
        counts = {counts.first + 1, counts.second + std::ssize(line) + 1};
      }
    }
    return counts;
  }

  // By the suffix, or by the whole name if it has none.
  std::int64_t PatchBytesFor(const std::string& path) const {
    const std::string name = path.substr(path.rfind('/') + 1);
    const auto& special = request_.max_patch_bytes_for_file_extension();
    const auto found =
        special.find(name.substr(name.rfind('.') == std::string::npos ? 0 : name.rfind('.')));
    return found != special.end()
               ? found->second
               : std::min<std::int64_t>(request_.max_patch_bytes(), kPatchBytesMax);
  }

  const gitaly::CommitDiffRequest& request_;
  std::int64_t files_ = 0;
  std::int64_t lines_ = 0;
  std::int64_t bytes_ = 0;
  bool overflowed_ = false;
};

// The first message has the other fields, and the last one is marked.
template <class Response, class Fill>
Status SendPatch(Context& context, const Patch& patch, Response& response, const Fill& fill) {
  constexpr std::size_t kPieceBytes = 128 << 10;
  response.set_binary(patch.binary);
  response.set_lines_added(static_cast<std::int32_t>(patch.added));
  response.set_lines_removed(static_cast<std::int32_t>(patch.removed));
  std::size_t at = 0;
  do {
    fill(response, patch.text.substr(at, kPieceBytes), at + kPieceBytes >= patch.text.size());
    QUORATE_TRY(context.Send(response));
    response.Clear();
  } while ((at += kPieceBytes) < patch.text.size());
  return Ok();
}

Status SendFileDiff(Context& context, const Patch& patch, gitaly::CommitDiffResponse& response) {
  return SendPatch(context, patch, response,
                   [](gitaly::CommitDiffResponse& message, std::string piece, bool is_last) {
                     message.set_raw_patch_data(std::move(piece));
                     message.set_end_of_patch(is_last);
                   });
}

Status CommitDiff(Context& context, const gitaly::CommitDiffRequest& request) {
  query::Repo& repo = context.repo();
  const query::ChangeList changes = QUORATE_TRY(
      ChangesBetween(repo, request.left_commit_id(), request.right_commit_id(),
                     {.paths = {ListOf(request.paths())}, .rename_score = kGitLabRenameScore}));
  const PatchOptions options{.whitespace = WhitespaceOf(request.whitespace_changes()),
                             .words = request.diff_mode() == gitaly::CommitDiffRequest::WORDDIFF};
  query::Attributes attributes = QUORATE_TRY(query::Attributes::OfHead(repo));
  DiffLimits limits(request);
  std::vector<Change> only_whitespace;  // They come last, with the counts of their real lines.
  for (const Change& whole : changes) {
    for (const Change& change : query::SplitTypeChange(whole)) {
      Patch patch = QUORATE_TRY(query::MakePatch(repo, attributes, change, options));
      if (patch.text.empty() && change.kind == Change::Kind::kModified &&
          change.before.mode == change.after.mode) {
        only_whitespace.push_back(change);
        continue;
      }
      gitaly::CommitDiffResponse response;
      limits.Apply(change.after.path, patch.text, response);
      if (response.overflow_marker() && !request.collect_all_paths()) {
        response.Clear();
        response.set_overflow_marker(true);
        return SendFileDiff(context, {}, response);
      }
      SetSides(change, response);
      QUORATE_TRY(SendFileDiff(context, patch, response));
    }
  }
  for (const Change& change : only_whitespace) {
    gitaly::CommitDiffResponse response;
    SetSides(change, response);
    QUORATE_TRY(SendFileDiff(
        context, QUORATE_TRY(query::MakePatch(repo, attributes, change, {.with_text = false})),
        response));
  }
  return Ok();
}

// The zero id stands for an empty file.
Result<query::FileVersion> BlobNamed(query::Repo& repo, const std::string& revision) {
  const std::size_t colon = revision.find(':');
  if (colon != std::string::npos) {
    QUORATE_TRY(CheckRevision(revision, {.path = true}));
  } else if (QUORATE_TRY(ParseId(repo.format(), revision)).IsZero()) {
    return query::FileVersion{repo.empty_blob().ToHex(), git::kRegularMode, repo.zero()};
  }
  const std::optional<ObjectId> id = revision == repo.empty_blob().ToHex()
                                         ? repo.empty_blob()
                                         : QUORATE_TRY(query::Resolve(repo, revision));
  if (!id ||
      (*id != repo.empty_blob() && QUORATE_TRY(repo.ReadInfo(*id)).type != ObjectType::kBlob)) {
    return Invalid(fmt::format("'{}' is not a blob", revision));
  }
  return query::FileVersion{revision.substr(colon + 1), git::kRegularMode, *id};
}

Result<query::FileVersion> VersionOf(query::Repo& repo, const std::string& path, std::int32_t mode,
                                     const std::string& hex) {
  const std::optional<ObjectId> id = ObjectId::FromHex(repo.format(), hex);
  const bool needs_blob =
      mode != 0 && std::cmp_not_equal(mode, git::kSubmoduleMode) && id != repo.empty_blob();
  if (!id || (needs_blob && !QUORATE_TRY(query::Resolve(repo, hex)))) {
    return query::UnknownRevision(hex);
  }
  return query::FileVersion{
      path, mode == 0 ? 0 : query::CanonicalMode(static_cast<std::uint32_t>(mode)), *id};
}

Result<std::vector<Change>> PairsOf(query::Repo& repo, const gitaly::DiffBlobsRequest& request) {
  using Row = gitaly::ChangedPaths;
  std::vector<Change> changes;
  for (const auto& pair : request.blob_pairs()) {
    Change& change =
        changes.emplace_back(Change{.before = QUORATE_TRY(BlobNamed(repo, pair.left_blob()))});
    change.after = QUORATE_TRY(BlobNamed(repo, pair.right_blob()));
    QUORATE_TRY(change.before.id != change.after.id
                    ? Ok()
                    : Invalid("left and right blob revisions resolve to same OID"));
  }
  for (const Row& row : request.raw_info()) {
    if (row.old_blob_id().empty() || row.new_blob_id().empty() || row.path().empty() ||
        ((row.status() == Row::RENAMED || row.status() == Row::COPIED) && row.old_path().empty())) {
      return Invalid("a raw info entry lacks a blob ID or a path");
    }
  }
  for (const Row& row : request.raw_info()) {
    Change whole{.kind = row.status() == Row::TYPE_CHANGE ? Change::Kind::kTypeChanged
                                                          : Change::Kind::kModified};
    whole.before = QUORATE_TRY(VersionOf(repo, row.old_path().empty() ? row.path() : row.old_path(),
                                         row.old_mode(), row.old_blob_id()));
    whole.after = QUORATE_TRY(VersionOf(repo, row.path(), row.new_mode(), row.new_blob_id()));
    std::ranges::copy(query::SplitTypeChange(whole), std::back_inserter(changes));
  }
  return changes;
}

Status DiffBlobs(Context& context, const gitaly::DiffBlobsRequest& request) {
  const bool has_pairs = !request.blob_pairs().empty();
  if (has_pairs == !request.raw_info().empty()) {
    return Invalid(has_pairs ? "blob pairs and raw info both used in request"
                             : "request contains no file pairs to diff");
  }
  if (has_pairs &&
      request.whitespace_changes() != gitaly::DiffBlobsRequest::WHITESPACE_CHANGES_UNSPECIFIED) {
    return Invalid("whitespace changes cannot be ignored when blob pairs are provided");
  }
  const PatchOptions options{
      .whitespace = WhitespaceOf(request.whitespace_changes()),
      .words = request.diff_mode() == gitaly::DiffBlobsRequest::DIFF_MODE_WORD};
  // For pairs the limit itself is too large already.
  const std::int64_t limit = request.patch_bytes_limit();
  const std::int64_t bytes_max = has_pairs ? std::min(limit, kPatchBytesMax) - 1 : limit;
  query::Attributes attributes = QUORATE_TRY(query::Attributes::OfHead(context.repo()));
  for (const Change& change : QUORATE_TRY(PairsOf(context.repo(), request))) {
    Patch patch = QUORATE_TRY(query::MakePatch(context.repo(), attributes, change, options));
    gitaly::DiffBlobsResponse response;
    response.set_left_blob_id(change.before.id.ToHex());
    response.set_right_blob_id(change.after.id.ToHex());
    response.set_patch_size(static_cast<std::int32_t>(patch.text.size()));
    response.set_over_patch_bytes_limit(limit > 0 && std::ssize(patch.text) > bytes_max);
    patch.text.resize(response.over_patch_bytes_limit() ? 0 : patch.text.size());
    QUORATE_TRY(SendPatch(context, patch, response,
                          [](gitaly::DiffBlobsResponse& message, std::string piece, bool is_last) {
                            message.set_patch(std::move(piece));
                            message.set_status(is_last
                                                   ? gitaly::DiffBlobsResponse::STATUS_END_OF_PATCH
                                                   : gitaly::DiffBlobsResponse::STATUS_INCOMPLETE);
                          }));
  }
  return Ok();
}

}  // namespace

std::vector<Rpc> PatchRpcs() {
  return {
      {"DiffService/CommitDiff", Needs::kRead, Typed<CommitDiff>},
      {"DiffService/DiffBlobs", Needs::kRead, Typed<DiffBlobs>},
  };
}

}  // namespace quorate::gitlab
