// Decides which references a pull mirror may rewind or delete without force (docs/decisions/0083). Calls block.
//
// The history names the actor of each value. It lacks the values that a mirror has found on both sides, and after a
// restore from a base it lacks the earlier actors. The agreement covers both.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "access/mirrors.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "txn/snapshot.h"

namespace quorate::mirror {

// A state in which the references had the values of a source. It is a variable of the configuration, so it is archived.
struct Agreement {
  std::uint64_t mirror = 0;   // This mirror has kept pushes from `refs` ever since. 0: unknown.
  std::string transaction{};  // The newest change of references by then, in hexadecimal; or empty.
  std::vector<std::string> refs{};  // Patterns.
  // Of the last mirrors that have stored it. WriteAgreement() keeps this list itself.
  std::vector<std::string> actors{};

  bool IsOf(const access::Mirror& one) const { return mirror == one.id && refs == one.refs; }
};

// An empty one if none is stored.
Result<Agreement> ReadAgreement(const txn::Snapshot& snapshot, RepositoryId repository);
// Returns the agreement that holds if a run that began with `snapshot` leaves no reference out.
Result<Agreement> AgreementAfterRun(const txn::Snapshot& snapshot, RepositoryId repository,
                                    const access::Mirror& mirror);
Status WriteAgreement(cluster::Repository& repository, const access::Mirror& mirror,
                      const Agreement& agreement);

// Release 0.4 stores no agreement and spares no reference, so the last pull in a history without an agreement stands for
// one. Call this before a pull that spares a reference.
Status PinAgreement(cluster::Repository& repository, const access::Mirror& mirror);
// Call this before the patterns of a pull mirror change, with the former ones. A new mirror has had none.
Status DetachAgreement(cluster::Repository& repository, const access::Mirror& before);

// Returns those of `names` whose values no mirror or import has set, and no mirror has found at its source.
// It walks the history back to the oldest of these values, or to the agreement.
Result<std::set<std::string>> FindForeignRefs(const txn::Snapshot& snapshot,
                                              RepositoryId repository, const access::Mirror& mirror,
                                              std::set<std::string> names);

}  // namespace quorate::mirror
