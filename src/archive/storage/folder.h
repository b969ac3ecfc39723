// Folder keeps the files of an archive in a folder. Errors are those of env::FileSystem. All files and subfolders are closed to
// other accounts. The folder itself keeps its mode, because it may be a mount point.
//
// A call of the file system may never return, as on an NFS mount whose server is gone. With a stop token each call runs on
// a thread of its own, which a stop leaves behind.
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
  // `files` outlives it; with `cancelled` it must live as long as the process. `writer` names this one among all that write.
  Folder(std::string path, env::FileSystem& files, std::string writer = "",
         std::stop_token cancelled = {})
      : path_(std::move(path)),
        writer_(std::move(writer)),
        files_(files),
        cancelled_(std::move(cancelled)) {}

  const std::string& address() const override { return path_; }
  Status Write(const std::string& name, const std::function<Status(const Append&)>& write) override;
  Status Read(const std::string& name, const Append& sink) const override;
  Status Remove(const std::string& name) override;
  Status RemoveUnfinished(const std::string& subfolder) override;
  Result<std::vector<ListedFile>> List(const std::string& subfolder, Sizes sizes) const override;

 private:
  std::string PathOf(std::string_view name) const {
    return name.empty() ? path_ : path_ + "/" + std::string(name);
  }
  // `call` gets the file system, and owns all else that it uses.
  template <class Call>
  auto Run(Call call) const -> decltype(call(std::declval<env::FileSystem&>()));
  Status Fill(const std::string& part, const std::function<Status(const Append&)>& write);

  const std::string path_;
  const std::string writer_;
  env::FileSystem& files_;
  const std::stop_token cancelled_;
  std::atomic<bool> has_closed_all_ = false;
};

}  // namespace quorate::archive
