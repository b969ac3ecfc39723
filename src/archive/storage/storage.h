// Storage holds the files of an archive. It is a folder (folder.h) or a bucket (bucket.h).
//
// Files appear atomically, and only Replace() changes one. Names may contain slashes. Safe from any thread; calls
// block, and fail with these codes:
// - kNotFound: there is no such file or folder.
// - kUnavailable: the storage cannot be reached now.
// - kInvalidArgument: the storage refuses, for example because the credentials are wrong or the
//   bucket does not exist.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::archive {

struct ListedFile {
  // The name of a file or a subfolder.
  std::string name;
  std::uint64_t bytes = 0;
};

class Storage {
 public:
  virtual ~Storage() = default;

  // Returns the location of the storage, such as "/mnt/backup" or "s3://backups/quorate".
  virtual const std::string& address() const = 0;

  using Append = std::function<Status(std::string_view bytes)>;
  // Calls `write` with a function that appends to the new file. If `write` returns Ok, the file is
  // made durable and appears under its name. An existing file of that name stays unchanged. That is
  // not an error, because an earlier attempt or another node has written the same contents.
  virtual Status Write(const std::string& name,
                       const std::function<Status(const Append&)>& write) = 0;
  // WriteLarge() is Write() for a file that may exceed 100 GiB. `estimate` returns an approximate
  // upper bound of its size. A storage calls `estimate` only if it needs the size in advance, and
  // never for a small file.
  using EstimateBytes = std::function<Result<std::uint64_t>()>;
  virtual Status WriteLarge(const std::string& name, const EstimateBytes& /*estimate*/,
                            const std::function<Status(const Append&)>& write) {
    return Write(name, write);
  }

  // Works like WriteLarge(), but the new file takes the place of an existing one, in one step.
  virtual Status Replace(const std::string& /*name*/, const EstimateBytes& /*estimate*/,
                         const std::function<Status(const Append&)>& /*write*/) {
    return Error(Code::kInvalidArgument, "this storage replaces no file");
  }

  // Passes the file to `sink` in pieces.
  virtual Status Read(const std::string& name, const Append& sink) const = 0;
  // Returns at most `size` bytes from `offset` on. It returns fewer only at the end of the file.
  virtual Result<std::string> ReadRange(const std::string& /*name*/, std::uint64_t /*offset*/,
                                        std::size_t /*size*/) const {
    return Error(Code::kInvalidArgument, "this storage reads only whole files");
  }
  // Returns a URL at which anyone can download the file for so long.
  virtual Result<std::string> SignLink(const std::string& /*name*/,
                                       std::chrono::sys_seconds /*now*/,
                                       std::chrono::seconds /*lifetime*/) const {
    return Error(Code::kInvalidArgument, "only a bucket has signed links");
  }

  // Removes a file. A missing file is not an error.
  virtual Status Remove(const std::string& name) = 0;
  // Returns whether the storage may keep the bytes of a removed file, as a bucket with versioning
  // does. The call waits only for seconds.
  virtual Result<bool> KeepsVersions() const { return false; }
  // Removes the partial files that this writer left in `subfolder` when it died during Write().
  // REQUIRES: this writer is not writing there now.
  virtual Status RemoveUnfinished(const std::string& subfolder) = 0;

  enum class Sizes : std::uint8_t { kOmitted, kWanted };
  // Lists a subfolder in sorted order. A missing subfolder gives an empty list. The top folder is
  // "", and must exist.
  virtual Result<std::vector<ListedFile>> List(const std::string& subfolder, Sizes sizes) const = 0;
  // Lists a subfolder like List(), without sizes. It may omit the names up to `after` if that saves
  // requests.
  virtual Result<std::vector<ListedFile>> ListAfter(const std::string& subfolder,
                                                    const std::string& /*after*/) const {
    return List(subfolder, Sizes::kOmitted);
  }
};

}  // namespace quorate::archive
