#include "service/commands/name_preparation.h"

#include "access/access_changes.h"
#include "access/access_table.h"
#include "access/reserved_names.h"

namespace quorate::service {

Status EndPreparation(cluster::Node& node, const std::string& actor, const std::string& name) {
  if (!node.access().IsPrepared(name)) {
    return Ok();
  }
  QUORATE_TRY(node.metadata().ChangeAccess(actor).Run([&name](txn::Transaction& transaction) {
    return access::StageEndOfPreparation(transaction, name);
  }));
  node.metadata().ShareAccess();
  return Ok();
}

void EndPreparationEarly(cluster::Node& node, const std::string& actor, const std::string& name) {
  if (node.membership().CheckContact()) {
    static_cast<void>(EndPreparation(node, actor, name));
  }
}

}  // namespace quorate::service
