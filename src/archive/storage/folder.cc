#include "archive/storage/folder.h"

#include <fmt/format.h>

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/catch_exceptions.h"
#include "env/device_error.h"
#include "env/posix/private_path.h"
#include "env/thread.h"
#include "env/wait.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kUnfinished = ".part";
constexpr std::size_t kFilePieceBytes = 1 << 20;

std::string ParentOf(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

// `backup expire` may run as root, and the server must still read what it writes.
void CloseToOthers(const std::string& path, const std::string& top) {
  env::MakePrivate(path);
  env::GiveToOwnerOf(top + "/server", path);
}

// Releases up to 0.4.0 have written files that follow the umask.
Status CloseEarlierFiles(env::FileSystem& files, const std::string& top) {
  for (const std::string& name : QUORATE_TRY(files.List(top))) {
    env::MakePrivate(fmt::format("{}/{}", top, name));
  }
  return Ok();
}

Status MakeFolder(env::FileSystem& files, const std::string& folder, const std::string& top) {
  if (files.Exists(folder)) {
    return Ok();
  }
  if (!files.Exists(top)) {
    return Error(Code::kUnavailable, fmt::format("{} is gone; is its disk mounted?", top));
  }
  QUORATE_TRY(files.CreateDirectories(folder));
  for (std::string made = folder; made.size() > top.size(); made = ParentOf(made)) {
    CloseToOthers(made, top);
  }
  QUORATE_TRY(files.Sync(ParentOf(folder)));
  return files.Sync(top);  // The folder between the two may be new, too.
}

Status Publish(env::FileSystem& files, const std::string& part, const std::string& path,
               bool replaces) {
  QUORATE_TRY(files.Sync(part));
  QUORATE_TRY(!replaces && files.Exists(path) ? files.RemoveAll(part) : files.Rename(part, path));
  return files.Sync(ParentOf(path));
}

// The manual's example is a folder that the packaged service may not write.
Error Explained(Error error) {
  if (!env::IsReadOnlyMount(error)) {
    return error;
  }
  return Error(error.code(),
               error.message() + "; a systemd service needs the folder in ReadWritePaths=");
}

}  // namespace

template <class Call>
auto Folder::Run(Call call) const -> decltype(call(std::declval<env::FileSystem&>())) {
  if (!cancelled_.stop_possible()) {
    return call(files_);
  }
  const Error cancelled(Code::kUnavailable, fmt::format("the call to {} was cancelled", path_));
  if (cancelled_.stop_requested()) {
    return cancelled;
  }
  env::Future<decltype(call(files_))> answer;
  env::Thread("archive-call", [call = std::move(call), &files = files_,
                               done = answer.NewCallback()]() mutable {
    std::move(done)(CatchExceptions([&] { return call(files); }));
  }).Detach();
  return answer.get({.cancelled = env::OnStop(cancelled_)}).value_or(cancelled);
}

Status Folder::Write(const std::string& name, const std::function<Status(const Append&)>& write) {
  return Put(name, /*replaces=*/false, write);
}

Status Folder::Replace(const std::string& name, const EstimateBytes& /*estimate*/,
                       const std::function<Status(const Append&)>& write) {
  return Put(name, /*replaces=*/true, write);
}

Status Folder::Put(const std::string& name, bool replaces,
                   const std::function<Status(const Append&)>& write) {
  const std::string path = PathOf(name);
  // Another node or thread may write the same file at the same time.
  static std::atomic<std::uint64_t> writes = 0;
  const std::string part = fmt::format("{}.{}.{}{}", path, ++writes, writer_, kUnfinished);
  const auto write_all = [&]() -> Status {
    QUORATE_TRY(Run([path, top = path_](env::FileSystem& files) {
      return MakeFolder(files, ParentOf(path), top);
    }));
    if (!has_closed_all_) {
      has_closed_all_ = Run([top = path_](env::FileSystem& files) {
                          return CloseEarlierFiles(files, top);
                        }).has_value();
    }
    QUORATE_TRY(Fill(part, write));
    return Run([part, path, replaces](env::FileSystem& files) {
      return Publish(files, part, path, replaces);
    });
  };
  Status written = write_all();
  if (written) {
    return written;
  }
  static_cast<void>(Run([part](env::FileSystem& files) { return files.RemoveAll(part); }));
  return Explained(std::move(written).error());
}

Status Folder::Fill(const std::string& part, const std::function<Status(const Append&)>& write) {
  const std::shared_ptr<env::WritableFile> file =
      QUORATE_TRY(Run([part, top = path_](env::FileSystem& files) {
        // No other account can open it before that, because its folder is closed.
        auto made = files.NewFile(part);
        CloseToOthers(part, top);
        return made;
      }));
  std::string gathered;
  const auto flush = [&] {
    return Run([file, bytes = std::exchange(gathered, {})](env::FileSystem&) {
      return file->Append(bytes);
    });
  };
  QUORATE_TRY(write([&](std::string_view bytes) {
    gathered += bytes;
    return gathered.size() < kFilePieceBytes ? Ok() : flush();
  }));
  QUORATE_TRY(flush());
  return Run([file](env::FileSystem&) { return file->Close(); });
}

Status Folder::Remove(const std::string& name) {
  return Run([path = PathOf(name)](env::FileSystem& files) { return files.RemoveAll(path); });
}

Status Folder::RemoveUnfinished(const std::string& subfolder) {
  const std::string ending = fmt::format(".{}{}", writer_, kUnfinished);
  return Run([folder = PathOf(subfolder), ending](env::FileSystem& files) -> Status {
    const Result<std::vector<std::string>> names = files.List(folder);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      if (name.ends_with(ending)) {
        QUORATE_TRY(files.RemoveAll(folder + "/" + name));
      }
    }
    return Ok();
  });
}

Status Folder::Read(const std::string& name, const Append& sink) const {
  for (std::uint64_t at = 0;; at += kFilePieceBytes) {
    const std::string piece = QUORATE_TRY(Run([path = PathOf(name), at](env::FileSystem& files) {
      return files.ReadRange(path, at, kFilePieceBytes);
    }));
    QUORATE_TRY(piece.empty() ? Ok() : sink(piece));
    if (piece.size() < kFilePieceBytes) {
      return Ok();
    }
  }
}

Result<std::string> Folder::ReadRange(const std::string& name, std::uint64_t offset,
                                      std::size_t size) const {
  return Run([path = PathOf(name), offset, size](env::FileSystem& files) {
    return files.ReadRange(path, offset, size);
  });
}

Result<std::vector<ListedFile>> Folder::List(const std::string& subfolder, Sizes sizes) const {
  using Listed = Result<std::vector<ListedFile>>;
  return Run([folder = PathOf(subfolder), is_top = subfolder.empty(),
              sizes](env::FileSystem& files) -> Listed {
    const Result<std::vector<std::string>> names = files.List(folder);
    std::vector<ListedFile> listed;
    if (!names) {
      return names.error().code() == Code::kNotFound && !is_top ? Listed(listed)
                                                                : Listed(names.error());
    }
    for (const std::string& name : *names) {
      if (!name.ends_with(kUnfinished)) {
        const Result<std::uint64_t> bytes = sizes == Sizes::kWanted
                                                ? files.FileSize(folder + "/" + name)
                                                : Result<std::uint64_t>(std::uint64_t{0});
        listed.push_back(
            {.name = name, .bytes = bytes ? *bytes : 0});  // It may have expired meanwhile.
      }
    }
    return listed;
  });
}

}  // namespace quorate::archive
