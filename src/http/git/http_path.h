// Parses the targets of smart HTTP requests.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "git/protocol/protocol.h"

namespace quorate::http {

// For Git, if it was given the address of the server or of a view of the page.
inline constexpr std::string_view kCloneUrlHint =
    "this address is for browsers. The URL to clone is SERVER/NAME.git, as the web UI shows it";

struct GitTarget {
  enum class Endpoint : std::uint8_t {
    kInfoRefs,       // GET  NAME[.git]/info/refs?service=...
    kUploadPack,     // POST NAME[.git]/git-upload-pack
    kReceivePack,    // POST NAME[.git]/git-receive-pack
    kUploadArchive,  // POST NAME[.git]/git-upload-archive; its `service` is that of a fetch
  };

  std::string repository;  // Passed git::CheckRepositoryName(); without ".git".
  Endpoint endpoint = Endpoint::kInfoRefs;
  // The service of the endpoint. For info/refs, the service that the query names.
  git::Service service = git::Service::kUploadPack;

  std::string_view service_name() const {
    return endpoint == Endpoint::kUploadArchive ? "git-upload-archive" : git::ServiceName(service);
  }
};

struct TargetRefusal {
  enum class Kind : std::uint8_t {
    kMalformed,  // 400: not a path, or not a valid repository name.
    kForbidden,  // 403: the dumb protocol, or an unknown service.
    kNotFound,   // 404: the path does not end like one of the endpoints.
  };

  Kind kind = Kind::kNotFound;
  std::string message;  // `git push` shows it to its user.
};

// Parses a request target such as "/group/name.git/info/refs?service=git-upload-pack". Decodes
// percent escapes once. Refuses an encoded slash, backslash or NUL, and every name that
// git/repository_name.h does not allow. The caller checks the request method.
std::variant<GitTarget, TargetRefusal> ParseGitTarget(std::string_view target);

}  // namespace quorate::http
