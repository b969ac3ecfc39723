// The bytes of the calls in calls.h.
#pragma once

#include "base/fields.h"
#include "mirror/calls.h"

namespace quorate {

template <>
struct Fields<mirror::Order> {
  static void Visit(auto& archive, auto& order) {
    archive(order.repository, order.mirror, order.ticket, order.force);
  }
};
template <>
struct Fields<mirror::Question> {
  static void Visit(auto& archive, auto& question) {
    archive(question.orders, question.mirrors, question.repositories);
  }
};
template <>
struct Fields<mirror::Outcome> {
  static void Visit(auto& archive, auto& outcome) {
    archive(outcome.refs, outcome.lfs_files, outcome.left_out, outcome.stop, outcome.warning,
            outcome.ref_version, outcome.basis, outcome.ref_warning);
  }
};
template <>
struct Fields<mirror::RunStatus> {
  static void Visit(auto& archive, auto& status) {
    archive(status.ended_unix_micros, status.node, status.success_unix, status.next_unix,
            status.failures, status.problem, status.outcome, status.ticket);
  }
};
template <>
struct Fields<mirror::Replica> {
  static void Visit(auto& archive, auto& replica) {
    archive(replica.partition, replica.leads, replica.applied);
  }
};
template <>
struct Fields<mirror::Answer> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.statuses, answer.running, answer.replicas);
  }
};

}  // namespace quorate
