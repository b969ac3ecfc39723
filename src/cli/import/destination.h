// Destination: the repository on the server, as an import speaks to it: the API, receive-pack and the LFS API, all
// over the connection of one ApiClient. Calls block. kUnavailable: the call may succeed later, and may have been
// carried out.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/common/api_client.h"
#include "cli/import/hidden_refs.h"
#include "cli/import/history_scan.h"
#include "cli/import/plan.h"

namespace quorate::cli {

class Destination {
 public:
  // `client` outlives it. `fsck` has texts ID=LEVEL.
  Destination(ApiClient& client, std::string name, std::vector<std::string> fsck)
      : client_(client), name_(std::move(name)), fsck_(std::move(fsck)) {}

  // These four return the repository as it is afterwards.
  Result<StoredRepository> Read();
  Result<StoredRepository> Create(const std::string& format);
  Result<StoredRepository> Begin();
  Result<StoredRepository> Finish(const std::string& head);  // Empty: HEAD stays.

  Result<HideRules> ReadHideRules();
  using Variables = std::map<std::string, std::vector<std::string>>;
  // kPermissionDenied: the caller may not configure the repository. kConflict: it no longer has the values `before`.
  Status WriteConfig(Variables before, const Variables& after);

  // Returns the description that the repository has afterwards: an existing one stays. Fails like WriteConfig().
  Result<std::string> OfferDescription(const std::string& description);

  // Both fail with kPermissionDenied if the caller does not administer the repository.
  Result<std::set<std::string>> ReadPurgeList();
  Status Purge(std::span<const std::string> ids);

  // Returns the reason for each name that was refused. `pack` is null if all moves are deletions.
  // kResourceExhausted: the server or a proxy takes only smaller packs.
  using Refusals = std::map<std::string, std::string>;
  Result<Refusals> Push(std::span<const RefMove> moves, const std::string& format,
                        const ApiClient::NextPiece& pack);

  struct LfsNeed {
    bool is_needed = false;
    std::string refusal{};
  };
  Result<std::vector<LfsNeed>> AskForLfsFiles(std::span<const LfsFile> files);
  // The ids of the files that the history points to, and the repository lacks.
  Result<std::set<std::string>> ListMissingLfsFiles();
  Status UploadLfsFile(const LfsFile& file, const ApiClient::NextPiece& content);

 private:
  Result<std::string> Classify(Result<std::string> answer) const;
  Result<StoredRepository> Describe(std::string_view method, const std::string& target,
                                    const std::string& body);
  Result<Variables> ReadConfig();
  std::string ImportTarget() const;
  std::string GitTarget(std::string_view below) const;

  ApiClient& client_;
  const std::string name_;
  const std::vector<std::string> fsck_;
};

}  // namespace quorate::cli
