// Looks up, receives and sends the LFS files of a repository.
//
// Transfers have limits and threads of their own (Services::lfs_uploads, ServiceDeps::lfs_bytes), so they take none
// from pushes. Each holds at most two pieces of 1 MiB in memory, or one block of 4 MiB that comes from a bucket.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "env/posix/mapped_file.h"
#include "net/asio.h"
#include "net/client.h"
#include "objects/lfs_piece_check.h"
#include "service/admission/admission.h"
#include "service/request_context.h"
#include "service/services.h"
#include "txn/lfs_records.h"

namespace quorate::service {

// The size of each file that was committed before this call, or nothing for one that is missing.
using LfsSizes = std::vector<std::optional<std::uint64_t>>;
// Fails like Authorize() and ReadRepository().
Awaitable<Result<LfsSizes>> FindLfsSizes(const Services& services, const RequestContext& context,
                                         cluster::Repository& repository,
                                         std::vector<Sha256Digest> ids);

// kInvalidArgument: the file is larger than `limits.object_bytes`.
Status CheckLfsSize(const Services& services, std::uint64_t size);

// Returns a txn::QuotaRefusal() unless new files of so many bytes fit into the quotas of `name`. `repository` is null if
// the first upload will create it.
Awaitable<Status> CheckLfsQuota(const Services& services, const std::string& name,
                                cluster::Repository* repository, std::uint64_t bytes);

// Checks the free space before files of so many bytes are received.
// `repository` is null if the first upload will create it. kResourceExhausted: this disk has no space for the files, or
// those of most replicas are full.
Awaitable<Status> AdmitLfsUploads(const Services& services, cluster::Repository* repository,
                                  std::uint64_t bytes);

// Whether an upload would repair a file that has a record, in this replica or in the bucket. Does not read them. Blocks.
bool LacksLfsBytes(const Services& services, cluster::Repository& repository,
                   const Sha256Digest& id, std::uint64_t size);

struct LfsUpload {
  Sha256Digest id;
  std::optional<std::uint64_t> size;  // If the client has announced it.
  net::Client& client;
  // Returns the next bytes, valid until the next call, and none at the end. Its error ends the upload.
  std::function<Awaitable<Result<std::string_view>>()> read;
};

// Returns when a majority has the file. Commits also if the client has left after the last byte.
//   kInvalidArgument    the bytes have another id or size
//   kResourceExhausted  the disk is full
//   kUnavailable        nothing was done; send the file again
//   kOutcomeUnknown     the file may be stored; sending it again does no harm
// REQUIRES: AdmitLfsUploads().
Awaitable<Status> ReceiveLfsFile(const Services& services, const RequestContext& context,
                                 cluster::Repository& repository, const LfsUpload& upload);

// Returns a signed link if the file is in a bucket from which clients may download it.
Awaitable<std::optional<std::string>> FindLfsLink(const Services& services,
                                                  cluster::Repository& repository, Sha256Digest id);

// Reads one file from the disk or the bucket, also while it moves between them. Belongs to the strand of its request.
class LfsDownload {
 public:
  // `size` is from FindLfsSizes(). Gets the file from another replica if this one has lost it. All references outlive
  // the download. kUnavailable: too many downloads run. kCorruption: no replica has the file.
  static Awaitable<Result<LfsDownload>> Open(const Services& services,
                                             cluster::Repository& repository, Sha256Digest id,
                                             std::uint64_t size, net::Client& client);

  // Returns at least one byte from `offset` on, and none from `end` on. REQUIRES: offset < end <= size.
  //
  // Each call must continue the last one. Each piece is checked before it is returned, and a damaged file is repaired on
  // the way. kCorruption takes the place of the last piece if a whole file does not match its id after all.
  // kUnavailable: the bucket is away.
  Awaitable<Result<std::string>> Read(std::uint64_t offset, std::uint64_t end);

 private:
  LfsDownload(const Services& services, cluster::Repository& repository, const Sha256Digest& id,
              std::uint64_t size, Admission::Grant permit)
      : services_(services),
        repository_(repository),
        id_(id),
        size_(size),
        permit_(std::move(permit)) {}

  Awaitable<Status> Verify();
  Awaitable<Result<std::string>> ReadOnce(std::uint64_t offset, std::uint64_t end);
  void Locate();
  Result<std::string> ReadPiece(std::uint64_t offset);
  Result<std::optional<std::string>> ReadFromDisk(std::uint64_t offset, std::size_t size_max);
  Result<std::optional<std::string>> ReadHere(std::uint64_t offset, std::uint64_t end);
  Result<std::string> Check(std::string piece, std::uint64_t offset);
  Error Damage() const;
  std::string path() const;

  const Services& services_;
  cluster::Repository& repository_;
  std::unique_ptr<env::MappedFile> held_;
  Sha256Digest id_;
  std::uint64_t size_;
  std::optional<txn::LfsFile> in_bucket_;  // The record, while the bucket has the file.
  Admission::Grant permit_;
  std::unique_ptr<Sha256Hasher> hasher_;  // Null: the client gets only a part.
  std::optional<objects::LfsPieceCheck> piece_check_;
  bool lacks_checksums_ = false;
  bool missed_damage_ = false;  // The checksums have let wrong bytes pass.
};

}  // namespace quorate::service
