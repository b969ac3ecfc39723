#include "cluster/disk/name_record.h"

#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "cluster/disk/local_record_codec.h"

namespace quorate::cluster {
namespace {

// A recovery changes the cluster, and keeps the node.
std::string BeginNameRecord(const NodeIdentity& self) {
  return EncodeNumbers({self.incarnation});
}

}  // namespace

Result<std::optional<NameRecord>> NameRecord::Load(const kv::Store& store,
                                                   const NodeIdentity& self) {
  const std::string value =
      QUORATE_TRY(store.Get(kv::Family::kState, LocalKey(LocalKind::kName))).value_or("");
  const std::string begin = BeginNameRecord(self);
  if (!value.starts_with(begin)) {
    return std::optional<NameRecord>();
  }
  std::string_view rest = std::string_view(value).substr(begin.size());
  std::optional<std::vector<NodeId>> formers = TakeNodes(rest);
  if (!formers || rest.size() < 8) {
    return DamagedLocalRecord("its name");
  }
  return std::optional(NameRecord{.address = std::string(rest.substr(8)),
                                  .newest = NodeId{ReadBigEndian64(rest)},
                                  .formers = *std::move(formers)});
}

Status NameRecord::Save(kv::Store& store, const NodeIdentity& self) const {
  std::string value = BeginNameRecord(self);
  AppendNodes(value, formers);
  AppendBigEndian64(value, newest.value);
  return WriteLocalRecord(store, LocalKey(LocalKind::kName), value + address, {.sync = false});
}

}  // namespace quorate::cluster
