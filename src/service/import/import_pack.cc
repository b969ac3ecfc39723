#include "service/import/import_pack.h"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "service/admission/admission.h"
#include "service/authorize.h"
#include "service/quota_guard.h"

namespace quorate::service {

Status ImportPack(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                  const PackSender& send, const std::function<Result<RefPlan>(query::Repo&)>& plan,
                  const git::FsckRules& rules,
                  const std::function<Status(objects::PackReceiver&)>& validate) {
  const Services& services = worker.services();
  QUORATE_TRY(
      Authorize(services.deps.node.access(), context, Action::kConfigure, repository->name()));
  QUORATE_TRY(services.deps.node.repositories().CheckWritable(*repository));
  // The pack may build on the objects of earlier writes.
  QUORATE_TRY(worker.CurrentSnapshot(repository->transactions()));
  const std::unique_ptr<objects::PackReceiver> receiver =
      repository->objects().NewReceiver(worker.cancelled(), rules);
  std::optional<Admission::Grant> permit;
  QuotaGuard quota;
  std::uint64_t received = 0;
  QUORATE_TRY(send([&](std::string_view bytes) -> Status {
    if (!permit) {  // Not earlier: a source may need minutes for its first byte.
      permit.emplace(QUORATE_TRY(worker.Admit(WorkClass::kPushProcess)));
    }
    received += bytes.size();
    QUORATE_TRY(quota.CheckPack(repository->transactions(), received));
    return receiver->Write(bytes);
  }));
  if (!permit) {
    return MoveRefs(worker, context, repository, plan);
  }
  NewObjects objects{.receiver = *receiver, .pack = QUORATE_TRY(receiver->Finish())};
  if (Status valid = validate ? validate(*receiver) : Ok(); !valid) {
    static_cast<void>(objects.pack->Discard());
    return valid;
  }
  permit.reset();
  return MoveRefs(worker, context, repository, plan, &objects);
}

}  // namespace quorate::service
