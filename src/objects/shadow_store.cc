#include "objects/shadow_store.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string_view>
#include <utility>

#include "env/device_error.h"
#include "env/posix/random.h"
#include "env/posix/system_error.h"
#include "objects/internal/git_step.h"
#include "objects/internal/pack_names.h"
#include "objects/internal/read/pack_files.h"
#include "objects/internal/store_context.h"

namespace quorate::objects {
namespace {

class ShadowMaker {
 public:
  ShadowMaker(const ShadowOptions& options, env::FileSystem& files, env::ChildLauncher& children)
      : options_(options),
        files_(files),
        context_(options.to, options.format, files, children, random_, {}) {}

  Result<Shadow> Run() {
    QUORATE_TRY(context_.Prepare());
    for (const std::string& name : List("objects/pack")) {
      if (name.starts_with("pack-") &&
          (name.ends_with(".pack") || name.ends_with(".pack.unsynced"))) {
        QUORATE_TRY(AddPack("objects/pack/", name));
      }
    }
    for (const std::string& name : List("staged")) {
      QUORATE_TRY(name.ends_with(".pack") ? AddPack("staged/", name) : Ok());
    }
    for (const std::string& name : List("objects")) {
      if (name.size() == 2 && !List("objects/" + name).empty()) {
        shadow_.is_verified = false;
        QUORATE_TRY(Link(From("objects/" + name), To("objects/" + name)));
      }
    }
    shadow_.knows_removals = QUORATE_TRY(AddInfoFile(kDroppedFile, context_.dropped));
    QUORATE_TRY(AddInfoFile(kOriginFile, context_.origin));
    return std::move(shadow_);
  }

 private:
  std::string From(const std::string& name) const { return options_.from + "/" + name; }
  std::string To(const std::string& name) const { return options_.to + "/" + name; }

  static Status Link(const std::string& from, const std::string& to) {
    return ::symlink(from.c_str(), to.c_str()) == 0
               ? Ok()
               : Status(env::SystemError(errno, "make the symbolic link " + to));
  }

  std::vector<std::string> List(const std::string& folder) {
    Result<std::vector<std::string>> names = files_.List(From(folder));
    if (!names && names.error().code() != Code::kNotFound) {
      shadow_.damage.push_back(names.error().message());
    }
    return names ? *std::move(names) : std::vector<std::string>();
  }

  // `name` may have a further suffix, from a start that was interrupted. The link has none.
  Status AddPack(const std::string& folder, const std::string& name) {
    const std::string stem = folder + name.substr(0, name.find('.'));
    const std::string pack = From(folder + name);
    const std::string index = From(stem + (name.ends_with(".pack") ? ".idx" : ".idx.unsynced"));
    if (files_.Exists(To(stem + ".pack"))) {
      return Ok();
    }
    const Status intact = internal::VerifyChecksum(files_, options_.format, pack);
    QUORATE_TRY(env::IsShortage(intact) ? intact : Ok());
    const bool has_index = IsIndexOf(index, pack);
    if (!intact) {
      if (internal::NewestEntryOf(name).value_or(Lsn{}) > options_.durable) {
        return Ok();  // The log has its objects.
      }
      shadow_.damage.push_back(intact.error().message());
      if (!has_index) {
        return Ok();  // Git would refuse the whole pack.
      }
      shadow_.is_verified = false;
    }
    QUORATE_TRY(Link(pack, To(stem + ".pack")));
    return has_index ? Link(index, To(stem + ".idx")) : RebuildIndex(To(stem + ".pack"));
  }

  // An index ends with the checksums of its pack and of itself.
  bool IsIndexOf(const std::string& index, const std::string& pack) {
    const std::size_t size = git::RawSize(options_.format);
    const auto read = [&](const std::string& path, std::size_t from_end) -> Result<std::string> {
      const std::uint64_t end = QUORATE_TRY(files_.FileSize(path));
      return files_.ReadRange(path, end < from_end ? 0 : end - from_end, size);
    };
    const Result<std::string> named = read(index, 2 * size);
    const Result<std::string> found = read(pack, size);
    return named && found && *named == *found &&
           internal::VerifyChecksum(files_, options_.format, index);
  }

  Status RebuildIndex(const std::string& pack) {
    const Result<std::string> built = internal::GitStep::Run(
        context_.children, QUORATE_TRY(context_.ForGit()), {}, {"index-pack", pack}, "");
    if (!built && built.error().code() == Code::kResourceExhausted) {
      return built.error();
    }
    if (!built) {
      shadow_.damage.push_back(built.error().message());
    }
    return Ok();
  }

  // Returns false if the file is damaged. The store would not open with it.
  template <class Reader>
  Result<bool> AddInfoFile(std::string_view file, Reader& reader) {
    const std::string name = fmt::format("objects/{}", file);
    const Result<std::string> text = files_.ReadFile(From(name));
    if (!text && text.error().code() == Code::kNotFound) {
      return true;
    }
    QUORATE_TRY(text ? files_.WriteFile(To(name), *text) : Ok());
    if (text && reader.Load()) {
      return true;
    }
    shadow_.damage.push_back(From(name) + " cannot be read");
    QUORATE_TRY(files_.RemoveAll(To(name)));
    return false;
  }

  const ShadowOptions& options_;
  env::FileSystem& files_;
  env::PosixRandom random_;
  internal::StoreContext context_;
  Shadow shadow_;
};

}  // namespace

Result<Shadow> MakeShadow(const ShadowOptions& options, env::FileSystem& files,
                          env::ChildLauncher& children) {
  return ShadowMaker(options, files, children).Run();
}

git::ObjectFormat GuessFormatOfStore(const std::string& root, env::FileSystem& files) {
  const std::string packs = root + "/objects/pack/";
  const Result<std::vector<std::string>> names = files.List(packs);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    for (const auto format : {git::ObjectFormat::kSha1, git::ObjectFormat::kSha256}) {
      if (name.starts_with("pack-") && internal::VerifyChecksum(files, format, packs + name)) {
        return format;
      }
    }
  }
  const Result<std::string> config = files.ReadFile(root + "/git/config");
  return config && config->find("sha256") != std::string::npos ? git::ObjectFormat::kSha256
                                                               : git::ObjectFormat::kSha1;
}

}  // namespace quorate::objects
