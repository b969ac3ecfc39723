#include "http/api/lfs_bucket_api.h"

#include <optional>
#include <utility>

#include "base/field_error.h"
#include "http/common/json_request.h"
#include "offload/lfs_bucket.h"

namespace quorate::http {
namespace {

Result<offload::LfsBucket*> FindLfsBucket(const Request& request) {
  offload::LfsBucket* const bucket = request.services.deps.lfs_bucket;
  return bucket != nullptr ? Result<offload::LfsBucket*>(bucket)
                           : Error(Code::kNotFound, "this server has no LFS bucket");
}

}  // namespace

Result<Json> ShowLfsBucket(Request& request) {
  offload::LfsBucket& bucket = *QUORATE_TRY(FindLfsBucket(request));
  const offload::BucketStatus status = QUORATE_TRY(bucket.Describe());
  Json damaged = Json::array();
  for (const auto& [id, file] : status.damaged) {
    damaged.push_back(
        {{"oid", id.ToHex()}, {"size", file.size}, {"repositories", file.repositories}});
  }
  return Json{{"target", NullIfEmpty(bucket.target())},
              {"recall", status.recalls},
              {"files_in_bucket", status.tally.files_in_bucket},
              {"bytes_in_bucket", status.tally.bytes_in_bucket},
              {"files_on_disks", status.tally.files_on_disks},
              {"bytes_on_disks", status.tally.bytes_on_disks},
              {"files_in_transit", status.files_in_transit},
              {"unread_repositories", status.unread_repositories},
              {"unused_copies", status.unused_copies},
              {"problems", status.troubles},
              {"damaged", status.damaged_count},
              {"damaged_list", std::move(damaged)}};
}

Result<Json> ChangeLfsBucket(Request& request) {
  const std::optional<bool> recalls =
      QUORATE_TRY(QUORATE_TRY(JsonRequest::Parse(request.body, {"recall"})).Flag("recall"));
  if (!recalls) {
    return FieldError("recall", "\"recall\" must be true or false");
  }
  QUORATE_TRY(QUORATE_TRY(FindLfsBucket(request))->SetRecall(*recalls));
  request.services.deps.logger.Info(
      *recalls ? "recall of LFS files begun" : "recall of LFS files ended",
      {{"by", request.context.actor}});
  return Json{{"recall", *recalls}};
}

Result<Json> AdoptLfsBucket(Request& request) {
  offload::LfsBucket& bucket = *QUORATE_TRY(FindLfsBucket(request));
  QUORATE_TRY(bucket.Adopt());
  request.services.deps.logger.Info("LFS bucket adopted",
                                    {{"target", bucket.target()}, {"by", request.context.actor}});
  return Json{{"target", bucket.target()}};
}

}  // namespace quorate::http
