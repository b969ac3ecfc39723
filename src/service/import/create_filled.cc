#include "service/import/create_filled.h"

#include <functional>
#include <utility>

#include "base/catch_exceptions.h"
#include "base/fault_point.h"
#include "git/repository_name.h"
#include "service/authorize.h"

namespace quorate::service {

Status CreateFilled(Worker& worker, const RequestContext& context,
                    const cluster::CreateRepositoryOptions& options,
                    const std::function<Status(const RepositoryHandle&)>& fill) {
  cluster::Node& node = worker.services().deps.node;
  QUORATE_TRY(git::CheckRepositoryName(options.name));
  QUORATE_TRY(Authorize(node.access(), context, Action::kCreate, options.name));
  QUORATE_TRY(worker.Command([&] { return node.repositories().RemoveUnfinished(options.name); }));
  cluster::CreateRepositoryOptions authored = options;
  authored.author = context.author();
  RepositoryHandle repository =
      QUORATE_TRY(worker.Command([&] { return node.repositories().CreateHidden(authored); }));
  const Status filled = CatchExceptions([&] { return fill(repository); });
  QUORATE_FAULT("import.before_reveal");
  return worker.Command(
      [&] { return node.repositories().FinishHidden(std::move(repository), filled); });
}

}  // namespace quorate::service
