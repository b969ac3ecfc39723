#include "service/lfs/other_store.h"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/percent.h"

namespace quorate::service {
namespace {

std::string_view BareNameIn(std::string_view path) {
  for (const std::string_view end : {"/", "/info/lfs", ".git"}) {
    path.remove_suffix(path.ends_with(end) ? end.size() : 0);
  }
  return path.substr(path.starts_with('/') ? 1 : 0);
}

}  // namespace

bool IsOtherLfsServer(const RemoteAccess& source, const std::string& lfs_url) {
  const Result<RemoteAccess> named = AccessOf({.url = lfs_url});
  if (!named || BareNameIn(named->path) != BareNameIn(source.path)) {
    return true;
  }
  // One server has SSH and HTTPS on different ports.
  return named->scheme == source.scheme ? !IsSameServer(*named, source)
                                        : named->endpoint.host != source.endpoint.host;
}

bool IsOtherLfsStore(const Services& services, const RequestContext& context,
                     const std::string& repository, const std::string& lfs_url) {
  std::vector<std::string> servers = {context.server_url};
  for (const cluster::NodeDescription& member : services.deps.node.membership().DescribeNodes()) {
    servers.push_back((lfs_url.starts_with("https:") ? "https://" : "http://") +
                      member.http_address);
  }
  std::vector<std::string> names = services.deps.node.access().FormerNames(repository);
  names.push_back(repository);
  for (const std::string& server : servers) {
    for (const std::string& name : names) {
      const Result<RemoteAccess> own =
          AccessOf({.url = fmt::format("{}/{}.git", server, PercentEncode(name, "/"))});
      if (own && !IsOtherLfsServer(*own, lfs_url)) {
        return false;
      }
    }
  }
  return true;
}

}  // namespace quorate::service
