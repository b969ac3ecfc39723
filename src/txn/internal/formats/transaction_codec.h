// A staged transaction as bytes, on its way to the replica that leads, and the answer on its way
// back.
//
// The bytes have all that verification needs, so the leader does no I/O for them either. A pack that
// is stored beside the log is named by its digest: the leader must have it before it verifies.
// These are messages, not a stored format.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "objects/pack_installer.h"
#include "txn/transaction.h"

namespace quorate::txn::internal {

std::string EncodeTransaction(const Transaction::State& transaction);
// Returns the encoded transaction as an attempt that is valid only in `term`.
std::string BindToTerm(std::string_view transaction, Term term);

// kInvalidArgument: the bytes are not a transaction. Discarding the result's packs has no effect.
Result<std::unique_ptr<Transaction::State>> DecodeTransaction(StorageId storage_id,
                                                              std::string_view bytes);

// A pack that another node, or another owner here, has in quarantine.
std::unique_ptr<objects::QuarantinedPack> NewRemotePack(objects::PackRecord record);

// The outcome, or the error with its data (txn::ConflictOf() and the like).
std::string EncodeAnswer(const Result<CommitOutcome>& answer);
Result<CommitOutcome> DecodeAnswer(std::string_view bytes);

}  // namespace quorate::txn::internal
