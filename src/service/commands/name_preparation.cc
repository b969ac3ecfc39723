#include "service/commands/name_preparation.h"

#include "access/access_table.h"
#include "access/reserved_names.h"

namespace quorate::service {

Status EndPreparation(const cluster::Metadata& metadata, const std::string& actor,
                      const std::string& name) {
  if (!metadata.access.IsPrepared(name)) {
    return Ok();
  }
  QUORATE_TRY(metadata.ChangeAccess(actor).Run([&name](txn::Transaction& transaction) {
    return access::StageEndOfPreparation(transaction, name);
  }));
  metadata.ShareAccess();
  return Ok();
}

void EndPreparationEarly(cluster::Node& node, const std::string& actor, const std::string& name) {
  if (node.membership().CheckContact()) {
    static_cast<void>(EndPreparation(node.metadata(), actor, name));
  }
}

}  // namespace quorate::service
