// The RPCs with which GitLab shows the conflicts of a merge request, and resolves them.
#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <openssl/sha.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "gitlab/operations/operation.h"
#include "query/files/tree.h"
#include "query/history/revision.h"
#include "query/write/conflict_markers.h"
#include "query/write/conflict_resolver.h"
#include "query/write/merge.h"

namespace quorate::gitlab {
namespace {

// A merge, and the file with markers at each path that is in conflict.
struct MarkedMerge {
  ObjectId ours;
  ObjectId theirs;
  query::Merged merged;

  Result<std::string> Text(query::Repo& repo, const std::string& path) const {
    const std::optional<query::Entry> entry =
        QUORATE_TRY(query::FindEntry(repo, merged.tree, path));
    if (!entry || !entry->is_blob()) {
      return Refusal(StatusCode::kFailedPrecondition,
                     fmt::format("the conflict at '{}' has no text", Printable(path)));
    }
    return std::string(QUORATE_TRY(repo.Read(entry->id, ObjectType::kBlob)).content);
  }
  // Git's markers name the commits, and GitLab expects the paths.
  std::string Labelled(const std::string& text, const std::string& our_path,
                       const std::string& their_path) const {
    return absl::StrReplaceAll(text, {{ours.ToHex(), our_path}, {theirs.ToHex(), their_path}});
  }
};

std::vector<gitaly::ConflictFileHeader> HeadersOf(const query::Merged& merged) {
  using Stage = query::ConflictSide::Stage;
  std::vector<gitaly::ConflictFileHeader> headers;
  std::string_view path;
  for (const query::ConflictSide& side : merged.conflicts) {
    gitaly::ConflictFileHeader& header =
        std::exchange(path, side.path) == side.path ? headers.back() : headers.emplace_back();
    *(side.stage == Stage::kBase   ? header.mutable_ancestor_path()
      : side.stage == Stage::kOurs ? header.mutable_our_path()
                                   : header.mutable_their_path()) = side.path;
    if (side.stage == Stage::kOurs) {
      header.set_our_mode(static_cast<std::int32_t>(side.mode));
    }
  }
  return headers;
}

Status ListConflictFiles(Context& context, const gitaly::ListConflictFilesRequest& request) {
  QUORATE_TRY(CheckFields({{!request.our_commit_oid().empty(), "OurCommitOid"},
                           {!request.their_commit_oid().empty(), "TheirCommitOid"}}));
  const auto draft = QUORATE_TRY(service::Draft::Open(context.worker(), context.request().caller,
                                                      context.request().repository));
  query::Repo& repo = draft->repo();
  const ObjectId ours =
      QUORATE_TRY(Blamed(query::Require(repo, request.our_commit_oid(), ObjectType::kCommit),
                         StatusCode::kFailedPrecondition));
  const ObjectId theirs =
      QUORATE_TRY(Blamed(query::Require(repo, request.their_commit_oid(), ObjectType::kCommit),
                         StatusCode::kFailedPrecondition));
  const MarkedMerge merge{ours, theirs, QUORATE_TRY(query::MergeCommits(repo, ours, theirs))};
  Batch<gitaly::ListConflictFilesResponse> batch(context);
  for (gitaly::ConflictFileHeader& header : HeadersOf(merge.merged)) {
    if (!request.allow_tree_conflicts() &&
        (header.our_path().empty() || header.their_path().empty())) {
      return Refusal(StatusCode::kFailedPrecondition, "conflict side missing");
    }
    const std::string& path = header.our_path().empty() ? header.their_path() : header.our_path();
    const std::string text =
        request.skip_content() || path.empty() ? "" : QUORATE_TRY(merge.Text(repo, path));
    QUORATE_TRY(AsUtf8(text) == text
                    ? Ok()
                    : Refusal(StatusCode::kFailedPrecondition, "unsupported encoding"));
    header.set_commit_oid(request.our_commit_oid());
    *batch->add_files()->mutable_header() = header;
    QUORATE_TRY(batch.Added(header));
    QUORATE_TRY(InPieces(merge.Labelled(text, header.our_path(), header.their_path()),
                         [&batch](std::string_view piece) {
                           batch->add_files()->set_content(std::string(piece));
                           return batch.Added(piece.size());
                         }));
  }
  return batch.Flush();
}

struct Resolution {
  std::string old_path{};
  std::string new_path{};
  std::map<std::string, std::string>
      sections{};         // By id: "head" for our side, "origin" for theirs.
  std::string content{};  // Counts if there are no sections.
};

std::string TextIn(const nlohmann::json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

Result<std::vector<Resolution>> ReceiveResolutions(Context& context) {
  constexpr std::size_t kBytesMax = 64 << 20;
  constexpr int kDepthMax = 8;
  std::string text;
  for (gitaly::ResolveConflictsRequest request; QUORATE_TRY(context.Receive(request));) {
    text += request.files_json();
    QUORATE_TRY(text.size() <= kBytesMax
                    ? Ok()
                    : Error(Code::kResourceExhausted,
                            fmt::format("the resolutions have more than {} bytes", kBytesMax)));
  }
  const auto is_shallow = [](int depth, nlohmann::json::parse_event_t, const nlohmann::json&) {
    return depth < kDepthMax;
  };
  const nlohmann::json list = nlohmann::json::parse(text, is_shallow, /*allow_exceptions=*/false);
  if (!list.is_array() && !list.is_null()) {
    return Error(Code::kInternal, "the resolutions are not a JSON array");
  }
  std::vector<Resolution> resolutions;
  for (const nlohmann::json& item : list) {
    QUORATE_TRY(item.contains("sections") || item.contains("content")
                    ? Ok()
                    : Invalid("missing sections or content for a resolution"));
    Resolution& resolution =
        resolutions.emplace_back(Resolution{.old_path = TextIn(item, "old_path"),
                                            .new_path = TextIn(item, "new_path"),
                                            .content = TextIn(item, "content")});
    if (item.contains("sections") && item["sections"].is_object()) {
      for (const auto& section : item["sections"].items()) {
        resolution.sections[section.key()] =
            section.value().is_string() ? section.value().get<std::string>() : "";
      }
    }
  }
  return resolutions;
}

// GitLab shows such a message to the user. It is part of a successful answer.
struct Unresolved final : ErrorDetail {};
Error UnresolvedError(std::string message) {
  return Error(Code::kConflict, std::move(message)).WithDetail(std::make_shared<Unresolved>());
}

Result<std::string> ResolveFile(query::Repo& repo, const MarkedMerge& merge,
                                const Resolution& resolution) {
  constexpr std::size_t kFileBytesMax = 200 << 10;
  const std::string& path = resolution.new_path;
  const std::string marked = QUORATE_TRY(merge.Text(repo, path));
  if (!resolution.content.empty() &&
      resolution.content == merge.Labelled(marked, resolution.old_path, path)) {
    return UnresolvedError("Resolved content has no changes for file " + path);
  }
  const ObjectId ours = QUORATE_TRY(
      query::Require(repo, merge.ours.ToHex() + ":" + resolution.old_path, ObjectType::kBlob));
  if (marked.empty() || marked.size() > kFileBytesMax) {
    return Error(Code::kInternal,
                 fmt::format("merging is not supported for file '{}'", Printable(path)));
  }
  if (resolution.sections.empty()) {
    return resolution.content;
  }
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  SHA1(reinterpret_cast<const unsigned char*>(path.data()), path.size(), digest.data());
  const auto choose = [&](std::size_t their_line, std::size_t our_line) -> Result<bool> {
    const std::string id = fmt::format("{:02x}_{}_{}", fmt::join(digest, ""), their_line, our_line);
    const auto side = resolution.sections.find(id);
    if (side == resolution.sections.end() || (side->second != "head" && side->second != "origin")) {
      return UnresolvedError("Missing resolution for section ID: " + id);
    }
    return side->second == "head";
  };
  const bool is_renamed = resolution.old_path != path;
  const query::ConflictLabels labels{
      merge.ours.ToHex() + (is_renamed ? ":" + resolution.old_path : ""),
      merge.theirs.ToHex() + (is_renamed ? ":" + path : "")};
  const Result<std::string> text = query::TakeSides(
      marked, labels, QUORATE_TRY(repo.Read(ours, ObjectType::kBlob)).content.ends_with('\n'),
      choose);
  return text || text.error().code() != Code::kInvalidArgument
             ? text
             : Invalid(fmt::format("resolve: parse conflict for \"{}\": {}", Printable(path),
                                   text.error().message()));
}

Result<ObjectId> ResolveTree(query::Repo& repo, const MarkedMerge& merge,
                             const std::vector<Resolution>& resolutions) {
  query::ConflictResolver resolver(repo, merge.merged);
  for (const Resolution& resolution : resolutions) {
    const std::string& path = resolution.new_path;
    if (!resolver.open().contains(path) ||
        !QUORATE_TRY(query::FindEntry(repo, merge.merged.tree, path))) {
      return Error(Code::kInternal,
                   fmt::format("'{}' has no conflict to resolve", Printable(path)));
    }
    std::string text = QUORATE_TRY(ResolveFile(repo, merge, resolution));
    QUORATE_TRY(resolver.Write(
        path, QUORATE_TRY(repo.objects().Write(ObjectType::kBlob, std::move(text)))));
  }
  return resolver.open().empty() ? resolver.Finish()
                                 : UnresolvedError("Missing resolutions for the following files: " +
                                                   *resolver.open().begin());
}

Status ResolveConflicts(Context& context, const gitaly::ResolveConflictsRequest& first) {
  const gitaly::ResolveConflictsRequestHeader& header = first.header();
  QUORATE_TRY(CheckFields({{!header.our_commit_oid().empty(), "OurCommitOid"},
                           {header.has_target_repository(), "TargetRepository"},
                           {!header.their_commit_oid().empty(), "TheirCommitOid"},
                           {!header.source_branch().empty(), "SourceBranch"},
                           {!header.target_branch().empty(), "TargetBranch"},
                           {!header.commit_message().empty(), "CommitMessage"},
                           {header.has_user(), "User"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, header));
  const query::Identity user = QUORATE_TRY(operation->UserAt(header));
  const std::vector<Resolution> resolutions = QUORATE_TRY(ReceiveResolutions(context));
  QUORATE_TRY(
      operation->TakeCommit(QUORATE_TRY(operation->OpenOther(header.target_repository())).get(),
                            BranchRef(header.target_branch())));
  query::Repo& repo = operation->repo();
  if (!ObjectId::FromHex(repo.format(), header.our_commit_oid()) ||
      !ObjectId::FromHex(repo.format(), header.their_commit_oid())) {
    return Error(Code::kInternal, "OurCommitOid or TheirCommitOid is not an object id");
  }
  const ObjectId ours = QUORATE_TRY(operation->TakeCommit(nullptr, header.our_commit_oid()));
  const ObjectId theirs = QUORATE_TRY(operation->TakeCommit(nullptr, header.their_commit_oid()));
  const MarkedMerge merge{ours, theirs, QUORATE_TRY(query::MergeCommits(repo, ours, theirs))};
  const Result<ObjectId> tree =
      merge.merged.is_clean ? merge.merged.tree : ResolveTree(repo, merge, resolutions);
  gitaly::ResolveConflictsResponse response;
  if (!tree && dynamic_cast<const Unresolved*>(tree.error().detail()) != nullptr) {
    response.set_resolution_error(AsUtf8(tree.error().message()));
    return context.Send(response);
  }
  const ObjectId resolved = QUORATE_TRY(tree);
  const ObjectId commit =
      QUORATE_TRY(query::WriteCommit(repo, {.tree = resolved,
                                            .parents = {ours, theirs},
                                            .author = user,
                                            .committer = user,
                                            .message = header.commit_message()}));
  QUORATE_TRY(operation->Update(BranchRef(header.source_branch()), ours, commit));
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> ConflictRpcs() {
  return {
      {"ConflictsService/ListConflictFiles", Needs::kReplica, Typed<ListConflictFiles>},
      {"ConflictsService/ResolveConflicts", Needs::kReplica, Typed<ResolveConflicts>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
