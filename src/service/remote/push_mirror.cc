#include "service/remote/push_mirror.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "git/ref_name.h"
#include "query/common/glob.h"
#include "query/history/ancestry.h"
#include "query/history/revision.h"
#include "service/read/repository_reader.h"
#include "service/remote/remote_refs.h"
#include "service/remote/scratch_repository.h"

namespace quorate::service {
namespace {

// Decides what to push.
class MirrorPlan {
 public:
  MirrorPlan(query::Repo& repo, const MirrorOptions& options, RemoteRefs theirs)
      : repo_(repo), options_(options), theirs_(std::move(theirs)) {
    for (const std::string& pattern : options.branches) {
      std::string& glob = globs_.emplace_back();
      for (const char c : pattern) {
        glob.append(c == '?' || c == '[' || c == '\\' ? "\\" : "").push_back(c);
      }
    }
  }

  Status Make();
  const std::deque<std::string>& refspecs() const { return refspecs_; }
  const std::vector<std::string>& divergent() const { return divergent_; }

 private:
  bool IsMirrored(std::string_view name) const;
  Status AddUpdate(const query::Ref& ref);
  Status AddDeletions(const git::ObjectId& head);
  Result<std::optional<git::ObjectId>> FindCommit(const RemoteRef& ref);

  query::Repo& repo_;
  const MirrorOptions& options_;
  std::vector<std::string> globs_;
  RemoteRefs theirs_;  // AddUpdate() removes those that exist here.
  std::deque<std::string> refspecs_;
  std::vector<std::string> divergent_;
};

bool MirrorPlan::IsMirrored(std::string_view name) const {
  if (!git::TakePrefix(name, "refs/heads/")) {
    return name.starts_with("refs/tags/");
  }
  return globs_.empty() || std::ranges::any_of(globs_, [name](const std::string& glob) {
           return query::MatchesGlob(glob, name, {.paths = false});
         });
}

Result<std::optional<git::ObjectId>> MirrorPlan::FindCommit(const RemoteRef& ref) {
  return git::ObjectId::FromHex(repo_.format(), ref.id)
             ? query::ResolveAs(repo_, ref.id, git::ObjectType::kCommit)
             : std::optional<git::ObjectId>();
}

Status MirrorPlan::AddUpdate(const query::Ref& ref) {
  constexpr std::size_t kDivergentMax = 100;
  const auto theirs = theirs_.extract(ref.name);
  if (!IsMirrored(ref.name) || (theirs && theirs.mapped().id == ref.id.ToHex())) {
    return repo_.Step();
  }
  if (theirs && options_.keeps_divergent) {
    const std::optional<git::ObjectId> before = QUORATE_TRY(FindCommit(theirs.mapped()));
    const std::optional<git::ObjectId> after =
        QUORATE_TRY(repo_.Peel(ref.id, git::ObjectType::kCommit));
    // Git moves no tag without force.
    if (ref.name.starts_with("refs/tags/") || !before || !after ||
        !QUORATE_TRY(query::IsAncestor(repo_, *before, *after))) {
      if (divergent_.size() < kDivergentMax) {
        divergent_.push_back(ref.name);
      }
      return repo_.Step();
    }
  }
  refspecs_.push_back(
      fmt::format("{}{}:{}", options_.keeps_divergent ? "" : "+", ref.id.ToHex(), ref.name));
  return repo_.Step();
}

// They come before the updates, whose names may collide with theirs.
Status MirrorPlan::AddDeletions(const git::ObjectId& head) {
  query::Reachability reachability(repo_, head);
  for (const auto& [name, ref] : theirs_) {
    QUORATE_TRY(repo_.Step());
    const std::optional<git::ObjectId> commit =
        ref.target.empty() && git::IsValidRefName(name) && IsMirrored(name)
            ? QUORATE_TRY(FindCommit(ref))
            : std::nullopt;
    if (commit && QUORATE_TRY(reachability.IsAncestor(*commit))) {
      refspecs_.push_front(":" + name);
    }
  }
  return Ok();
}

Status MirrorPlan::Make() {
  const std::string head_name = QUORATE_TRY(repo_.host().HeadTarget());
  const std::optional<query::Ref> head = head_name.starts_with("refs/heads/")
                                             ? QUORATE_TRY(repo_.host().FindRef(head_name))
                                             : std::nullopt;
  for (const std::string_view prefix : {"refs/heads/", "refs/tags/"}) {
    QUORATE_TRY(repo_.host().ForEachRef(prefix, "",
                                        [this](const query::Ref& ref) { return AddUpdate(ref); }));
  }
  if (!head) {
    return Ok();
  }
  QUORATE_TRY(options_.keeps_divergent ? Ok() : AddDeletions(head->id));
  // Many servers make the first branch that they get their default branch.
  const std::string ending = ":" + head_name;
  const auto found = std::ranges::find_if(
      refspecs_, [&ending](const std::string& refspec) { return refspec.ends_with(ending); });
  if (found != refspecs_.end()) {
    std::rotate(refspecs_.begin(), found, std::next(found));
  }
  return Ok();
}

}  // namespace

Result<std::vector<std::string>> PushMirror(Worker& worker, const RequestContext& context,
                                            const RepositoryHandle& repository,
                                            const Remote& remote, const MirrorOptions& options) {
  constexpr std::size_t kRefsPerPush =
      10;  // As Gitaly. Some servers limit what one push may change.
  constexpr std::string_view kSource = "source.git";
  const auto scratch = QUORATE_TRY(
      ScratchRepository::Open(worker, {.remote = &remote, .closing = repository->closing()}));
  const auto reader = QUORATE_TRY(RepositoryReader::Open(worker, context, repository));
  MirrorPlan plan(reader->repo(), options, QUORATE_TRY(ListRemoteBranchesAndTags(*scratch)));
  QUORATE_TRY(plan.Make());
  QUORATE_TRY(
      scratch->AddRepository(kSource, reader->repo(), ScratchRepository::Contents::kObjects));
  const std::deque<std::string>& refspecs = plan.refspecs();
  for (std::size_t first = 0; first < refspecs.size(); first += kRefsPerPush) {
    ScratchRepository::Job push{.repository = kSource,
                                .arguments = {"push", "--quiet", "origin"},
                                .config = {{"advice.pushUpdateRejected", "false"}}};
    for (std::size_t i = first; i < std::min(first + kRefsPerPush, refspecs.size()); ++i) {
      push.arguments.push_back(refspecs[i]);
    }
    QUORATE_TRY(scratch->Run(push));
  }
  return plan.divergent();
}

}  // namespace quorate::service
