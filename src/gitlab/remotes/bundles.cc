// The RPCs that turn a repository into a bundle, and a bundle into a repository.
#include <string>
#include <string_view>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/processes/bundle.h"
#include "service/remote/clone.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kEmptyBundle = "create bundle: refusing to create empty bundle";

Status CreateBundle(Context& context, const gitaly::CreateBundleRequest& /*request*/) {
  gitaly::CreateBundleResponse response;
  return QUORATE_TRY(query::WriteWholeBundle(context.repo(), DataSink(context, response)))
             ? Ok()
             : Refusal(StatusCode::kInternal, std::string(kEmptyBundle));
}

Status CreateBundleFromRefList(Context& context,
                               const gitaly::CreateBundleFromRefListRequest& first) {
  query::PartialBundle bundle(context.repo());
  gitaly::CreateBundleFromRefListRequest request = first;
  do {
    for (const std::string& pattern : request.patterns()) {
      QUORATE_TRY(pattern == "--all" ? bundle.AddAll()
                  : pattern.starts_with('-')
                      ? Invalid("a pattern cannot be an option other than --all")
                      : bundle.Add(pattern));
    }
  } while (QUORATE_TRY(context.Receive(request)));
  gitaly::CreateBundleFromRefListResponse response;
  if (QUORATE_TRY(bundle.Write(DataSink(context, response)))) {
    return Ok();
  }
  // GitLab's backup creates a step's file only when bytes arrive, and cannot restore without it.
  QUORATE_TRY(context.Flush());
  return Refusal(StatusCode::kFailedPrecondition, std::string(kEmptyBundle));
}

Status CreateRepositoryFromBundle(Context& context,
                                  const gitaly::CreateRepositoryFromBundleRequest& first) {
  gitaly::CreateRepositoryFromBundleRequest request = first;
  QUORATE_TRY(service::CloneBundle(context.worker(), context.request().caller,
                                   context.request().name, DataSource(context, request)));
  return context.Send(gitaly::CreateRepositoryFromBundleResponse());
}

}  // namespace

std::vector<Rpc> BundleRpcs() {
  return {
      {"RepositoryService/CreateBundle", Needs::kRead, Typed<CreateBundle>},
      {"RepositoryService/CreateBundleFromRefList", Needs::kRead, Typed<CreateBundleFromRefList>},
      {"RepositoryService/CreateRepositoryFromBundle", Needs::kName,
       Typed<CreateRepositoryFromBundle>, Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
