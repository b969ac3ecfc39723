#include "http/git/http_path.h"

#include <algorithm>

#include "base/percent.h"
#include "git/repository_name.h"

namespace quorate::http {

namespace {

constexpr std::size_t kPathBytesMax = 4096;

TargetRefusal MalformedPath() {
  return {TargetRefusal::Kind::kMalformed,
          "malformed request path: '%' begins an escape, and a repository name has no escaped "
          "slash, backslash or zero byte"};
}

// Returns nothing if an escape is malformed, or stands for a byte with a meaning in paths.
std::optional<std::string> DecodePath(std::string_view path) {
  constexpr std::string_view kNeverEscaped("/\\\0", 3);
  return PercentDecode(path, kNeverEscaped);
}

std::optional<std::string_view> QueryItem(std::string_view query, std::string_view key) {
  while (!query.empty()) {
    const std::size_t end = std::min(query.find('&'), query.size());
    const std::string_view item = query.substr(0, end);
    query.remove_prefix(std::min(end + 1, query.size()));
    const std::size_t equals = item.find('=');
    if (equals != std::string_view::npos && item.substr(0, equals) == key) {
      return item.substr(equals + 1);
    }
  }
  return std::nullopt;
}

// Returns "NAME.git" of "/NAME.git/tail" if the path ends with `tail`.
std::optional<std::string_view> FindNameBefore(std::string_view path, std::string_view tail) {
  if (!path.ends_with(tail) || path.size() <= tail.size()) {
    return std::nullopt;
  }
  path.remove_suffix(tail.size());
  path.remove_prefix(1);
  return path;
}

bool IsDumbFile(std::string_view path) {
  return path.ends_with("/HEAD") || path.contains("/objects/");
}

std::variant<GitTarget, TargetRefusal> MakeTarget(std::string_view name,
                                                  GitTarget::Endpoint endpoint,
                                                  git::Service service) {
  constexpr std::string_view kSuffix = ".git";
  if (name.ends_with(kSuffix)) {
    name.remove_suffix(kSuffix.size());
  }
  const Status named = git::CheckRepositoryName(name);
  if (!named) {
    return TargetRefusal{TargetRefusal::Kind::kMalformed, named.error().message()};
  }
  return GitTarget{.repository = std::string(name), .endpoint = endpoint, .service = service};
}

std::variant<GitTarget, TargetRefusal> MakeInfoRefs(std::string_view name, std::string_view query) {
  const std::optional<std::string_view> wanted = QueryItem(query, "service");
  if (!wanted) {
    return TargetRefusal{TargetRefusal::Kind::kForbidden,
                         "the dumb HTTP protocol is not supported: use a newer Git"};
  }
  const std::optional<git::Service> service = git::ParseServiceName(*wanted);
  if (!service) {
    return TargetRefusal{TargetRefusal::Kind::kForbidden, "unknown Git service"};
  }
  return MakeTarget(name, GitTarget::Endpoint::kInfoRefs, *service);
}

}  // namespace

std::variant<GitTarget, TargetRefusal> ParseGitTarget(std::string_view target) {
  const std::size_t question = std::min(target.find('?'), target.size());
  const std::string_view raw = target.substr(0, question);
  const std::string_view query = target.substr(std::min(question + 1, target.size()));
  if (raw.size() > kPathBytesMax) {
    return TargetRefusal{
        TargetRefusal::Kind::kMalformed,
        "the request path is longer than " + std::to_string(kPathBytesMax) + " bytes"};
  }
  const std::optional<std::string> path = raw.starts_with('/') ? DecodePath(raw) : std::nullopt;
  if (!path) {
    return MalformedPath();
  }
  if (*path == "/info/refs" || path->contains(".git/-/")) {
    return TargetRefusal{TargetRefusal::Kind::kNotFound, std::string(kCloneUrlHint)};
  }
  if (const auto name = FindNameBefore(*path, "/info/refs")) {
    return MakeInfoRefs(*name, query);
  }
  if (const auto name = FindNameBefore(*path, "/git-upload-pack")) {
    return MakeTarget(*name, GitTarget::Endpoint::kUploadPack, git::Service::kUploadPack);
  }
  if (const auto name = FindNameBefore(*path, "/git-receive-pack")) {
    return MakeTarget(*name, GitTarget::Endpoint::kReceivePack, git::Service::kReceivePack);
  }
  if (const auto name = FindNameBefore(*path, "/git-upload-archive")) {
    return MakeTarget(*name, GitTarget::Endpoint::kUploadArchive, git::Service::kUploadPack);
  }
  if (IsDumbFile(*path)) {
    return TargetRefusal{TargetRefusal::Kind::kNotFound,
                         "the dumb HTTP protocol is not supported: use a newer Git"};
  }
  // `git clone http://host/C#.git` requests "/C", because # begins the fragment of a URL.
  return TargetRefusal{TargetRefusal::Kind::kNotFound,
                       "nothing is here; in the URL of a repository, write # as %23 and ? as %3F. "
                       "If the address is from a browser, cut it off before them"};
}

}  // namespace quorate::http
