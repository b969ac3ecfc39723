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
    if (!rest.contains('/')) {
      break;
    }
    name.append("/").append(TakeLine(rest, '/'));
  }
  return std::optional<UrlRevision>();
}

Result<bool> HasPathOfUrl(query::Repo& repo, const UrlRevision& revision) {
  const git::ObjectId tree = QUORATE_TRY(repo.ReadLinks(revision.commit)).tree;
  return QUORATE_TRY(query::FindEntry(repo, tree, revision.path)).has_value();
}

FoundUrlRevision FindTagOrBranch(query::Repo& repo, const std::string& first, std::string_view rest,
                                 const IsProtectedRef& is_protected) {
  const auto tag = QUORATE_TRY(FindRefAlongPath(repo, "refs/tags/" + first, rest));
  const auto branch = QUORATE_TRY(FindRefAlongPath(repo, "refs/heads/" + first, rest));
  if (!tag || !branch || tag->path == branch->path || !QUORATE_TRY(is_protected(branch->ref))) {
    return tag ? tag : branch;
  }
  return QUORATE_TRY(HasPathOfUrl(repo, *branch)) ? branch : tag;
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

// Gitea writes branch/NAME, tag/NAME and commit/ID.
FoundUrlRevision FindTypedRevision(query::Repo& repo, service::MayName may_name,
                                   const std::string& type, std::string_view rest,
                                   const IsProtectedRef& is_protected) {
  const std::string name(TakeLine(rest, '/'));
  if (rest.empty()) {
    return std::optional<UrlRevision>();
  }
  if (type == "branch" || type == "tag") {
    return FindRefAlongPath(repo, (type == "tag" ? "refs/tags/" : "refs/heads/") + name, rest);
  }
  return type == "commit" && git::ObjectId::FromHex(repo.format(), name)
             ? FindUrlRevision(repo, may_name, name, rest, is_protected)
             : std::optional<UrlRevision>();
}

// A reference "branch/main" keeps its URLs, but must not replace the files of a protected `main`, or of a commit.
FoundUrlRevision FindPlainOrTypedRevision(query::Repo& repo, service::MayName may_name,
                                          const std::string& first, std::string_view rest,
                                          const IsProtectedRef& is_protected) {
  const auto plain = QUORATE_TRY(FindUrlRevision(repo, may_name, first, rest, is_protected));
  const auto typed = QUORATE_TRY(FindTypedRevision(repo, may_name, first, rest, is_protected));
  if (!plain || !typed) {
    return plain ? plain : typed;
  }
  if (!typed->ref.empty() && !QUORATE_TRY(is_protected(typed->ref))) {
    return plain;
  }
  return QUORATE_TRY(HasPathOfUrl(repo, *typed)) ? typed : plain;
}

}  // namespace

Result<UrlRevision> ResolveUrlRevision(query::Repo& repo, service::MayName may_name,
                                       const std::string& first, std::string_view rest,
                                       const IsProtectedRef& is_protected) {
  if (std::optional<UrlRevision> found =
          QUORATE_TRY(FindPlainOrTypedRevision(repo, may_name, first, rest, is_protected))) {
    return *std::move(found);
  }
  return Error(Code::kNotFound, rest.empty()
                                    ? fmt::format("'{}' names no commit", Printable(first))
                                    : fmt::format("'{}/{}' begins with no branch, tag or commit",
                                                  Printable(first), Printable(rest)));
}

}  // namespace quorate::http
