// The RPCs that remove files or text from a repository's history.
#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/history/ref_commits.h"
#include "service/commands/move_refs.h"
#include "service/remote/rewrite_history.h"

namespace quorate::gitlab {
namespace {

// GitLab's own references, which a user cannot replace by a push.
constexpr std::array<std::string_view, 6> kInternalRefPrefixes = {
    "refs/environments/", "refs/keep-around/", "refs/merge-requests/",
    "refs/pipelines/",    "refs/remotes/",     "refs/tmp/"};

// Reads the lines "OLD NEW" that a tool for rewriting history has written, and answers each.
class ObjectMapReader {
 public:
  explicit ObjectMapReader(Context& context) : repo_(context.repo()), answers_(context) {}

  Status Begin() {
    return query::ForEachRefWithParents(
        repo_, kInternalRefPrefixes,
        [this](const query::Ref& /*ref*/, const std::vector<ObjectId>& ids) {
          kept_.insert(ids.begin(), ids.end());
          return Ok();
        });
  }
  Status OnLine(std::string_view line);
  Status Finish() { return answers_.Flush(); }
  // Deletes the internal references that keep an old commit alive.
  Result<service::RefPlan> Plan(query::Repo& repo) const;

 private:
  Result<gitaly::ObjectType> TypeOfNew(const ObjectId& id);

  query::Repo& repo_;
  Batch<gitaly::ApplyBfgObjectMapStreamResponse> answers_;
  absl::flat_hash_set<ObjectId> kept_;
  absl::flat_hash_set<ObjectId> replaced_;  // Only those that are kept.
  std::uint64_t lines_ = 0;
};

Status ObjectMapReader::OnLine(std::string_view line) {
  constexpr std::string_view kHeadingOfFilterRepo = "old                                      new";
  lines_ += 1;
  line.remove_suffix(line.ends_with('\r') ? 1 : 0);
  if (line == kHeadingOfFilterRepo) {
    return Ok();
  }
  const std::optional<ObjectId> before = ObjectId::FromHex(repo_.format(), TakeLine(line, ' '));
  const std::optional<ObjectId> after = ObjectId::FromHex(repo_.format(), line);
  if (!before || !after) {
    return Invalid(
        fmt::format("invalid {} object ID at line {}", before ? "new" : "old", lines_ - 1));
  }
  if (before == after) {
    return repo_.Step();
  }
  const bool is_kept = kept_.contains(*before);
  if (is_kept) {
    replaced_.insert(*before);
  }
  auto& entry = *answers_->add_entries();
  entry.set_type(is_kept ? gitaly::COMMIT : QUORATE_TRY(TypeOfNew(*after)));
  entry.set_old_oid(before->ToHex());
  entry.set_new_oid(after->ToHex());
  return answers_.Added(entry);
}

Result<gitaly::ObjectType> ObjectMapReader::TypeOfNew(const ObjectId& id) {
  QUORATE_TRY(repo_.Step());
  const std::optional<query::ObjectInfo> info = QUORATE_TRY(repo_.FindInfo(id));
  return !info                               ? gitaly::UNKNOWN
         : info->type == ObjectType::kCommit ? gitaly::COMMIT
         : info->type == ObjectType::kTree   ? gitaly::TREE
         : info->type == ObjectType::kBlob   ? gitaly::BLOB
                                             : gitaly::TAG;
}

Result<service::RefPlan> ObjectMapReader::Plan(query::Repo& repo) const {
  service::RefPlan plan;
  QUORATE_TRY(query::ForEachRefWithParents(
      repo, kInternalRefPrefixes, [&](const query::Ref& ref, const std::vector<ObjectId>& ids) {
        if (std::ranges::any_of(ids,
                                [this](const ObjectId& id) { return replaced_.contains(id); })) {
          plan.moves.push_back({.name = ref.name, .value = repo.zero()});
        }
        return Ok();
      }));
  return plan;
}

Status ApplyBfgObjectMapStream(Context& context,
                               const gitaly::ApplyBfgObjectMapStreamRequest& first) {
  ObjectMapReader map(context);
  QUORATE_TRY(map.Begin());
  query::RecordSplitter lines('\n', [&map](std::string_view line) { return map.OnLine(line); });
  gitaly::ApplyBfgObjectMapStreamRequest request = first;
  bool is_within_line = false;
  do {
    const std::string& piece = request.object_map();
    is_within_line = piece.empty() ? is_within_line : !piece.ends_with('\n');
    QUORATE_TRY(lines(piece));
  } while (QUORATE_TRY(context.Receive(request)));
  QUORATE_TRY(is_within_line ? lines("\n") : Ok());
  QUORATE_TRY(service::MoveRefs(context.worker(), context.request().caller,
                                context.request().repository,
                                [&map](query::Repo& repo) { return map.Plan(repo); }));
  return map.Finish();
}

Status AddToRewrite(const gitaly::RewriteHistoryRequest& request,
                    service::RewriteOptions& options) {
  constexpr std::size_t kBytesMax = 64 << 20;
  QUORATE_TRY(request.has_repository() ? Invalid("subsequent requests must not contain repository")
                                       : Ok());
  for (const std::string& hex : request.blobs()) {
    options.blobs += QUORATE_TRY(ParseId(git::ObjectFormat::kSha1, hex)).ToHex() + "\n";
  }
  for (const std::string& pattern : request.redactions()) {
    QUORATE_TRY(pattern.contains('\n') ? Invalid("redaction pattern contains newline") : Ok());
    options.redactions += pattern + "\n";
  }
  return options.blobs.size() + options.redactions.size() > kBytesMax
             ? Error(Code::kResourceExhausted,
                     "the blobs and redactions of one call may have at most 64 MiB")
             : Ok();
}

Status RewriteHistory(Context& context, const gitaly::RewriteHistoryRequest& first) {
  const Request& call = context.request();
  if (call.repository->format() != git::ObjectFormat::kSha1) {
    return Invalid("git-filter-repo does not support repositories using the SHA256 object format");
  }
  gitaly::RewriteHistoryRequest request = first;
  request.clear_repository();
  service::RewriteOptions options;
  do {
    QUORATE_TRY(AddToRewrite(request, options));
  } while (QUORATE_TRY(context.Receive(request)));
  if (options.blobs.empty() && options.redactions.empty()) {
    return Invalid("no object IDs or text replacements specified");
  }
  const Status rewritten =
      service::RewriteHistory(context.worker(), call.caller, call.repository, options);
  if (!rewritten) {
    return service::IsRewriterMissing(rewritten.error())
               ? Refusal(StatusCode::kFailedPrecondition, rewritten.error().message())
               : rewritten.error();
  }
  return context.Send(gitaly::RewriteHistoryResponse());
}

}  // namespace

std::vector<Rpc> CleanupRpcs() {
  return {
      {"CleanupService/ApplyBfgObjectMapStream", Needs::kRead, Typed<ApplyBfgObjectMapStream>,
       Rpc::Effect::kWrites},
      {"CleanupService/RewriteHistory", Needs::kReplica, Typed<RewriteHistory>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
