// The RPCs that set and get custom hooks. Each has an older name too.
#include <string>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "gitlab/hooks/custom_hooks.h"

namespace quorate::gitlab {
namespace {

template <class Message, class Response>
Status ReceiveHooks(Context& context, const Message& first) {
  std::string tar = first.data();
  for (Message next; tar.size() <= kCustomHooksBytesMax && QUORATE_TRY(context.Receive(next));) {
    tar += next.data();
  }
  const Request& request = context.request();
  QUORATE_TRY(context.worker().Command([&] {
    return WriteCustomHooks(request.backend.services, request.backend.options, request.caller,
                            *request.repository, tar);
  }));
  return context.Send(Response());
}

template <class Response>
Status SendHooks(Context& context) {
  cluster::Repository& repository = *context.request().repository;
  const std::string tar = QUORATE_TRY(ReadCustomHooks(
      QUORATE_TRY(context.worker().CurrentSnapshot(repository.transactions())), repository.id()));
  Response response;
  return tar.empty() ? Ok() : DataSink(context, response)(tar);
}

}  // namespace

std::vector<Rpc> CustomHookRpcs() {
  return {
      {"RepositoryService/BackupCustomHooks", Needs::kReplica,
       SendHooks<gitaly::BackupCustomHooksResponse>},
      {"RepositoryService/GetCustomHooks", Needs::kReplica,
       SendHooks<gitaly::GetCustomHooksResponse>},
      {"RepositoryService/RestoreCustomHooks", Needs::kReplica,
       Typed<ReceiveHooks<gitaly::RestoreCustomHooksRequest, gitaly::RestoreCustomHooksResponse>>,
       Rpc::Effect::kWrites},
      {"RepositoryService/SetCustomHooks", Needs::kReplica,
       Typed<ReceiveHooks<gitaly::SetCustomHooksRequest, gitaly::SetCustomHooksResponse>>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
