// Folder stores the files of an archive in a directory, and fails like env::FileSystem. All files
// and subfolders are inaccessible to other accounts. The directory itself keeps its mode, because
// it may be a mount point.
//
// A file system call may never return, as on an NFS mount whose server is gone. With a stop token,
// each call therefore runs on its own thread, which is abandoned when a stop is requested.
#pragma once

#include <atomic>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/storage/storage.h"
#include "env/file_system.h"

namespace quorate::archive {

class Folder final : public Storage {
 public:
  // `files` must outlive this object, and with `cancelled` it must live as long as the process.
  // `writer` distinguishes the unfinished files of this writer from those of other writers.
  Folder(std::string path, env::FileSystem& files, std::string writer = "",
         std::stop_token cancelled = {})
      : path_(std::move(path)),
        writer_(std::move(writer)),
        files_(files),
        cancelled_(std::move(cancelled)) {}

  const std::string& address() const override { return path_; }
  Status Write(const std::string& name, const std::function<Status(const Append&)>& write) override;
  Status Replace(const std::string& name, const EstimateBytes& estimate,
                 const std::function<Status(const Append&)>& write) override;
  Status Read(const std::string& name, const Append& sink) const override;
  Result<std::string> ReadRange(const std::string& name, std::uint64_t offset,
                                std::size_t size) const override;
  Status Remove(const std::string& name) override;
  Status RemoveUnfinished(const std::string& subfolder) override;
  Result<std::vector<ListedFile>> List(const std::string& subfolder, Sizes sizes) const override;

 private:
  std::string PathOf(std::string_view name) const {
    return name.empty() ? path_ : path_ + "/" + std::string(name);
  }
  // Passes the file system to `call`. The call may be abandoned, so it must own everything else
  // that it uses.
  template <class Call>
  auto Run(Call call) const -> decltype(call(std::declval<env::FileSystem&>()));
  Status Put(const std::string& name, bool replaces,
             const std::function<Status(const Append&)>& write);
  Status Fill(const std::string& part, const std::function<Status(const Append&)>& write);

  const std::string path_;
  const std::string writer_;
  env::FileSystem& files_;
  const std::stop_token cancelled_;
  std::atomic<bool> has_closed_all_ = false;
};

}  // namespace quorate::archive
