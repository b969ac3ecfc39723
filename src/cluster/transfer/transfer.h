// Transfer reads files from another node: packs beside the log, LFS files, and all parts of a replica's copy.
//
// The reader names the files that it expects and reads them in that order. The transfer asks for the
// following pieces meanwhile, across files, as far as TransferWindows allows. Each piece is a call of its
// own, so the other node keeps no state, and answers may come in any order. The reader checks the bytes.
//
// One thread at a time. It may be destroyed while calls are open.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/transfer/transfer_windows.h"
#include "env/wait.h"
#include "peer/links.h"

namespace quorate::cluster {

struct TransferSource {
  NodeId node;
  // The call that takes a ReadPieceRequest.
  std::string_view method;
  // The holder in each request.
  std::uint64_t holder = 0;
};

// Returns whether a failed call may succeed once the other node can be reached again.
bool IsLostCall(const Result<std::string>& answer);

class Transfer {
 public:
  // `links` must outlive this object.
  Transfer(TransferSource source, peer::Links& links, TransferWindows& windows,
           env::Cancelled cancelled);

  // Replaces the files that were expected so far. Sends nothing yet.
  void Expect(std::vector<internal::TransferFile> files);

  // Returns the next bytes of a file, or none at its end. A file ends at its expected size, or
  // earlier if the other node has fewer bytes. The call skips the expected files before `name`, or
  // all of them if `name` is not among them. Blocks.
  //
  // Fails with kCancelled, or like peer::Links::Call(). The reader may then repeat the read, or
  // skip the file.
  Result<std::string> Read(const std::string& name, std::uint64_t offset);
  // Works like Read(), but returns nullopt if `limit` is reached first.
  std::optional<Result<std::string>> ReadWithin(const env::WaitLimit& limit,
                                                const std::string& name, std::uint64_t offset);

 private:
  struct Piece {
    std::uint64_t length = 0;
    std::shared_ptr<TransferWindows::Slot> slot;
    env::Future<Result<std::string>> answer{};
  };
  struct File {
    internal::TransferFile known;
    // The offset up to which the reader has the bytes.
    std::uint64_t read = 0;
    // The offset up to which the head and the requested pieces reach.
    std::uint64_t asked = 0;
    // True if the file has ended at `read`, before its expected size.
    bool ended = false;
    std::vector<Piece> pieces{};

    void Seek(std::uint64_t offset);
    bool WantsPiece() const;
    std::string Take(std::string bytes);
  };

  File& SkipTo(const std::string& name, std::uint64_t offset);
  void AskAhead();
  bool Ask(File& file, std::uint64_t before);
  void DropPieces(const Result<std::string>& failed);

  const TransferSource source_;
  peer::Links& links_;
  TransferWindows& windows_;
  const TransferWindows::Hold joined_;
  const env::Cancelled cancelled_;
  // The expected files. The first one is being read.
  std::deque<File> files_;
};

}  // namespace quorate::cluster
