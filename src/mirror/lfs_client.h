// LfsClient calls the LFS server of a mirror's URL. Each request obeys the rule for hosts, and follows no redirect.
// Calls block. No error quotes a link, which may have a secret.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http_client/http_client.h"
#include "mirror/lfs_batch.h"
#include "mirror/run.h"

namespace quorate::mirror {

class LfsClient {
 public:
  // Both outlive it.
  LfsClient(Run& run, service::ScratchRepository& scratch) : run_(run), scratch_(scratch) {}

  // kNotFound: the other server has no LFS. kPermissionDenied: it refuses the mirror.
  Result<std::map<Sha256Digest, LfsActions>> Batch(std::string_view operation,
                                                   const LfsSizes& files);
  // Sends `request` to a link of the last batch. Returns the body of a 2xx answer. kNotFound: the answer is 404 or the like.
  Result<std::string> Send(const LfsLink& link, http_client::Request request);
  Result<std::string> Post(const LfsLink& link, std::string_view json);
  // Returns the status of the answer, unless the server fails as a whole. The body may be incomplete.
  Result<int> Download(const LfsLink& link, const query::Sink& sink);

 private:
  Result<http_client::Response> Exchange(const LfsLink& link, http_client::Request request);
  Result<LfsLink> FindServer(std::string_view operation);
  Result<LfsLink> AskOverSsh(std::string_view operation);
  Status Connect(const HostPort& endpoint);

  Run& run_;
  service::ScratchRepository& scratch_;
  LfsLink server_;
  std::string connected_;  // The HOST:PORT for which `client_` was made.
  std::unique_ptr<http_client::HttpClient> client_;
};

}  // namespace quorate::mirror
