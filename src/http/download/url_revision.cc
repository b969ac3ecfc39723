#include "http/download/url_revision.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "query/files/tree.h"

namespace quorate::http {
namespace {

using FoundUrlRevision = Result<std::optional<UrlRevision>>;

// At most one reference fits, because none is the folder of another.
FoundUrlRevision FindRefAlongPath(query::Repo& repo, std::string name, std::string_view rest) {
  constexpr int kSegmentsMax = 64;
  for (int segments = 0; segments < kSegmentsMax; ++segments) {
    if (const std::optional<query::Ref> ref = QUORATE_TRY(repo.host().FindRef(name))) {
      const std::optional<git::ObjectId> commit =
          QUORATE_TRY(repo.Peel(ref->id, git::ObjectType::kCommit));
      return commit ? std::optional(UrlRevision{*commit, std::string(rest), name}) : std::nullopt;
    }
    if (rest.find('/') == std::string_view::npos) {
      break;
    }
    name.append("/").append(query::TakeLine(rest, '/'));
  }
  return std::optional<UrlRevision>();
}

FoundUrlRevision FindTagOrBranch(query::Repo& repo, const std::string& first, std::string_view rest,
                                 const IsProtectedRef& is_protected) {
  const auto tag = QUORATE_TRY(FindRefAlongPath(repo, "refs/tags/" + first, rest));
  const auto branch = QUORATE_TRY(FindRefAlongPath(repo, "refs/heads/" + first, rest));
  if (!tag || !branch || tag->path == branch->path || !QUORATE_TRY(is_protected(branch->ref))) {
    return tag ? tag : branch;
  }
  const git::ObjectId tree = QUORATE_TRY(repo.ReadLinks(branch->commit)).tree;
  return QUORATE_TRY(query::FindEntry(repo, tree, branch->path)) ? branch : tag;
}

FoundUrlRevision FindUrlRevision(query::Repo& repo, service::MayName may_name,
                                 const std::string& first, std::string_view rest,
                                 const IsProtectedRef& is_protected) {
  if (first == "HEAD" || first == "refs" || first.starts_with("refs/")) {
    return FindRefAlongPath(repo, first, rest);
  }
  if (!git::ObjectId::FromHex(repo.format(), first)) {
    if (auto found = QUORATE_TRY(FindTagOrBranch(repo, first, rest, is_protected))) {
      return found;
    }
  }
  const std::optional<git::ObjectId> commit =
      QUORATE_TRY(service::FindVisibleCommit(repo, first, may_name));
  return commit ? std::optional(UrlRevision{*commit, std::string(rest)}) : std::nullopt;
}

}  // namespace

Result<UrlRevision> ResolveUrlRevision(query::Repo& repo, service::MayName may_name,
                                       const std::string& first, std::string_view rest,
                                       const IsProtectedRef& is_protected) {
  if (std::optional<UrlRevision> found =
          QUORATE_TRY(FindUrlRevision(repo, may_name, first, rest, is_protected))) {
    return *std::move(found);
  }
  return Error(Code::kNotFound, rest.empty()
                                    ? fmt::format("'{}' names no commit", Printable(first))
                                    : fmt::format("'{}/{}' begins with no branch, tag or commit",
                                                  Printable(first), Printable(rest)));
}

}  // namespace quorate::http
