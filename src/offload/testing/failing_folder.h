// FailingFolder lets the calls below one folder fail, as a test decides for each of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/testing/file_system_wrapper.h"

namespace quorate::offload {

class FailingFolder final : public env::FileSystemWrapper {
 public:
  enum class Fault : std::uint8_t { kNone, kBeforeEffect, kAfterEffect };

  FailingFolder(env::FileSystem& files, std::string folder, std::function<Fault()> choose)
      : FileSystemWrapper(files), folder_(std::move(folder)), choose_(std::move(choose)) {}

  Status RemoveAll(const std::string& path) override {
    return Call(path, [&] { return below().RemoveAll(path); });
  }
  Result<std::unique_ptr<env::WritableFile>> NewFile(const std::string& path) override {
    return Call(path, [&] { return below().NewFile(path); });
  }
  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    return Call(path, [&] { return below().ReadRange(path, offset, size_max); });
  }
  Status Rename(const std::string& from, const std::string& to) override {
    QUORATE_TRY(Call(to, [&] { return below().Rename(from, to); }));
    after_rename(to);
    return Ok();
  }
  Result<std::vector<std::string>> List(const std::string& path) override {
    return Call(path, [&] { return below().List(path); });
  }
  Status Sync(const std::string& path) override {
    return Call(path, [] { return Ok(); });
  }

  std::function<void(const std::string& path)> after_rename = [](const std::string&) {};

 private:
  template <class Work>
  auto Call(const std::string& path, Work work) -> decltype(work()) {
    const Fault fault = path.starts_with(folder_) ? choose_() : Fault::kNone;
    if (fault == Fault::kNone) {
      return work();
    }
    if (fault == Fault::kAfterEffect) {
      static_cast<void>(work());
    }
    return Error(Code::kInternal, "the folder is away");
  }

  const std::string folder_;
  const std::function<Fault()> choose_;
};

}  // namespace quorate::offload
