// A view: a read-only bare repository for `git upload-pack` children.
//
// It holds the references of one version (HEAD, packed-refs) and a config. The objects are the
// partition's, through alternates. A view never changes and is removed as a whole. The next start
// removes all views, so nothing is synced.
//
// ViewWriter is for one thread at a time and blocks on the disk.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "git/config/repository_config.h"
#include "git/object/object_id.h"
#include "git/protocol/protocol.h"

namespace quorate::git {

struct ViewOptions {
  std::string path{};  // Absolute. Must not exist. Only this writer may create it.
  // Absolute; Git object directories, as ObjectStore's.
  std::vector<std::string> objects_directories{};
  ObjectFormat format = ObjectFormat::kSha1;
  std::string head_symref_target;  // Below refs/; may be unborn. Empty: detached at head_id.
  ObjectId head_id{};
  // The repository's configuration. Only harmless values are written.
  std::vector<ConfigEntry> config{};
  bool for_scripts = false;  // Also the variables that Git does not act on.
};

class ViewWriter {
 public:
  // Begins the view in a temporary directory next to options.path. kInvalidArgument: git could not
  // read this HEAD or path. Otherwise like env::FileSystem.
  static Result<std::unique_ptr<ViewWriter>> Create(env::FileSystem& files, ViewOptions options);
  // Removes an unfinished view.
  ~ViewWriter();

  ViewWriter(const ViewWriter&) = delete;
  ViewWriter& operator=(const ViewWriter&) = delete;

  // REQUIRES: names ascending in byte order; without HEAD. Memory stays bounded.
  Status Add(const AdvertisedRef& ref);

  // Moves the complete view to options.path. Call it once.
  Status Finish();

 private:
  ViewWriter(env::FileSystem& files, ViewOptions options);

  Status Begin();
  Status FlushPackedRefs();
  Status AddSymref(const AdvertisedRef& ref);

  env::FileSystem& files_;
  const ViewOptions options_;
  const std::string temporary_;
  std::unique_ptr<env::WritableFile> packed_refs_;
  std::string pending_;    // Lines not yet written to packed_refs_.
  std::string last_name_;  // For the order.
  bool finished_ = false;
};

struct UploadPackOptions {
  std::string view{};               // Path of a finished view.
  std::string objects_directory{};  // Its objects.
  ProtocolVersion version = ProtocolVersion::kV0;
  bool stateless = true;                         // HTTP; else one conversation on a connection.
  bool advertise = false;                        // Only the advertisement, then exit.
  std::string pack_objects_hook{};               // uploadpack.packObjectsHook; none if empty.
  std::size_t pack_threads = 1;                  // For one pack-objects.
  std::vector<std::string> extra_environment{};  // NAME=VALUE, for the hook.
};

// The command that runs upload-pack on a view, with no configuration except the view's own and
// these options.
env::ChildOptions UploadPackCommand(const UploadPackOptions& options);

// The same for `git upload-archive`, which serves only what the references of the view name.
env::ChildOptions UploadArchiveCommand(const UploadPackOptions& options);

}  // namespace quorate::git
