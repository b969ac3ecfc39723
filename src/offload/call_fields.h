// The bytes of the calls in calls.h.
#pragma once

#include "base/digest_fields.h"
#include "base/fields.h"
#include "offload/calls.h"

namespace quorate {

template <>
struct Fields<txn::LfsFile> {
  static void Visit(auto& archive, auto& file) { archive(file.id, file.size, file.copy); }
};
template <>
struct Fields<offload::Question> {
  static void Visit(auto& archive, auto& question) {
    archive(question.partitions, question.settles, question.lists_all, question.ids,
            question.forgotten);
  }
};
template <>
struct Fields<offload::ReplicaFiles> {
  static void Visit(auto& archive, auto& replica) {
    auto& tally = replica.tally;
    archive(replica.applied, tally.files_in_bucket, tally.bytes_in_bucket, tally.files_on_disks,
            tally.bytes_on_disks, replica.in_bucket);
  }
};
template <>
struct Fields<offload::Answer> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.unusable, answer.troubles, answer.held, answer.replicas);
  }
};

}  // namespace quorate
