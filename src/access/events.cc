#include "access/events.h"

#include "base/text.h"
#include "proto/access.pb.h"

namespace quorate::access {

Author AuthorOfActor(std::string_view actor) {
  const std::string_view user = TakeLine(actor, '/');
  return {.actor = std::string(user), .credential = std::string(actor)};
}

std::string Encode(const Event& event) {
  proto::Event record;
  record.set_type(event.type);
  record.set_actor(event.author.actor);
  record.set_credential(event.author.credential);
  record.set_request(event.author.request);
  record.set_scope(event.scope);
  record.set_name(event.name);
  record.set_user(event.user);
  record.set_source(event.source);
  record.set_partition(event.partition.value);
  record.set_details(event.details);
  record.set_is_uncertain(event.is_uncertain);
  record.set_time_unix_micros(event.time_unix_micros);
  record.set_node(event.node.value);
  return record.SerializeAsString();
}

Result<Event> DecodeEvent(std::string_view bytes) {
  proto::Event record;
  if (!record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Error(Code::kCorruption, "the record of an event cannot be read");
  }
  return Event{.type = record.type(),
               .author = {.actor = record.actor(),
                          .credential = record.credential(),
                          .request = record.request()},
               .scope = record.scope(),
               .name = record.name(),
               .user = record.user(),
               .source = record.source(),
               .partition = PartitionId{record.partition()},
               .details = record.details(),
               .is_uncertain = record.is_uncertain(),
               .time_unix_micros = record.time_unix_micros(),
               .node = NodeId{record.node()}};
}

}  // namespace quorate::access
