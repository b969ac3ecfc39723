#include "objects/shadow_store.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/digest.h"
#include "env/device_error.h"
#include "env/posix/mapped_file.h"
#include "env/posix/random.h"
#include "env/posix/system_error.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_index.h"
#include "git/pack/pack_reader.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/store/pack_salvage.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects {
namespace {

// Git sees no other objects. It would compare them with those of the pack, and give up at a damaged one.
Status IndexAlone(internal::StoreContext& shadow, const std::string& pack) {
  internal::GitPlace place = QUORATE_TRY(shadow.ForGit());
  place.objects = shadow.incoming();
  QUORATE_TRY(internal::GitStep::Run(shadow.children, place, {}, {"index-pack", pack}, ""));
  return Ok();
}

// `to` ends with ".pack", and is no link to the source.
Result<SalvagedPack> SalvageAndIndex(internal::StoreContext& shadow, std::string_view pack,
                                     const std::string& to) {
  SalvagedPack salvaged{.objects = QUORATE_TRY(internal::SalvagePack(shadow, pack, to))};
  QUORATE_TRY(shadow.files.Exists(to) ? IndexAlone(shadow, to) : Ok());
  shadow.packed.OnAllChanged();
  const std::size_t read = salvaged.objects.size();
  if (const Result<git::PackHeader> header = git::ParsePackHeader(pack);
      !header || header->objects < read) {
    salvaged.loss = fmt::format("{} of its objects can be read, and their total is unknown", read);
  } else if (header->objects > read) {
    salvaged.loss =
        fmt::format("{} of its {} objects cannot be read", header->objects - read, header->objects);
  }
  return salvaged;
}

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
      } else if (name.starts_with("pack-") && name.ends_with(".idx")) {
        NoteIfPackIsLost("objects/pack/" + name.substr(0, name.find('.')));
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
    // Last, because the other packs may have the bases of their deltas.
    for (const Refused& pack : refused_) {
      QUORATE_TRY(files_.Exists(pack.to) ? Ok() : Salvage(pack));
    }
    shadow_.knows_removals = QUORATE_TRY(AddInfoFile(kDroppedFile, context_.dropped));
    shadow_.knows_origin = QUORATE_TRY(AddInfoFile(kOriginFile, context_.origin));
    return std::move(shadow_);
  }

 private:
  // A damaged pack that Git would refuse as a whole.
  struct Refused {
    std::string from;
    std::string to;
    std::string damage;  // Empty: a power cut may have torn it, and the log has its objects.
  };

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
      const bool may_be_torn = internal::NewestEntryOf(name).value_or(Lsn{}) > options_.durable;
      if (may_be_torn || !has_index || CountInHeader(pack) != CountInIndex(index)) {
        refused_.push_back({.from = pack,
                            .to = To(stem + ".pack"),
                            .damage = may_be_torn ? "" : intact.error().message()});
        return Ok();
      }
      shadow_.damage.push_back(intact.error().message());
      shadow_.is_verified = false;
    }
    QUORATE_TRY(Link(pack, To(stem + ".pack")));
    return has_index ? Link(index, To(stem + ".idx"))
                     : Tolerate(IndexAlone(context_, To(stem + ".pack")));
  }

  Status Salvage(const Refused& pack) {
    const auto file = env::MappedFile::Open(pack.from);
    const Result<SalvagedPack> salvaged =
        file ? SalvageAndIndex(context_, (*file)->bytes(), pack.to) : file.error();
    if (!salvaged) {
      return Tolerate(salvaged.error());
    }
    if (!pack.damage.empty()) {
      shadow_.damage.push_back(
          fmt::format("{}; {}", pack.damage,
                      salvaged->loss.empty() ? "all its objects can be read" : salvaged->loss));
    }
    return Ok();
  }

  void NoteIfPackIsLost(const std::string& stem) {
    const std::string pack = From(stem + ".pack");
    if (files_.Exists(pack) || files_.Exists(pack + ".unsynced") ||
        internal::NewestEntryOf(stem.substr(stem.rfind('/') + 1) + ".pack").value_or(Lsn{}) >
            options_.durable) {
      return;
    }
    if (const std::optional<std::uint32_t> count = CountInIndex(From(stem + ".idx"))) {
      shadow_.damage.push_back(fmt::format("{} is missing, and had {} objects", pack, *count));
    }
  }

  std::optional<std::uint32_t> CountInHeader(const std::string& pack) {
    const Result<std::string> bytes = files_.ReadRange(pack, 0, git::kPackHeaderSize);
    const Result<git::PackHeader> header = bytes ? git::ParsePackHeader(*bytes) : bytes.error();
    return header ? std::optional(header->objects) : std::nullopt;
  }

  std::optional<std::uint32_t> CountInIndex(const std::string& index) const {
    const auto file = env::MappedFile::Open(index);
    const std::optional<git::PackIndex> parsed =
        file ? git::PackIndex::Parse(options_.format, (*file)->bytes()) : std::nullopt;
    return parsed ? std::optional(parsed->names().count()) : std::nullopt;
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

  Status Tolerate(const Status& step) {
    if (step || step.error().code() == Code::kResourceExhausted || env::IsShortage(step)) {
      return step;
    }
    shadow_.damage.push_back(step.error().message());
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
  std::vector<Refused> refused_;
  Shadow shadow_;
};

}  // namespace

Result<Shadow> MakeShadow(const ShadowOptions& options, env::FileSystem& files,
                          env::ChildLauncher& children) {
  return ShadowMaker(options, files, children).Run();
}

Result<SalvagedPack> SalvageIntoShadow(const std::string& root, git::ObjectFormat format,
                                       std::string_view pack, env::FileSystem& files,
                                       env::ChildLauncher& children) {
  env::PosixRandom random;
  internal::StoreContext shadow(root, format, files, children, random, {});
  QUORATE_TRY(shadow.Prepare());
  // A repeat must not write into a file that this context has mapped.
  const std::string stem = fmt::format("{}/pack-salvaged-{}", shadow.packs(), Sha256(pack).ToHex());
  QUORATE_TRY(files.RemoveAll(stem + ".idx"));
  QUORATE_TRY(files.RemoveAll(stem + ".pack"));
  return SalvageAndIndex(shadow, pack, stem + ".pack");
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
  return config && config->contains("sha256") ? git::ObjectFormat::kSha256
                                              : git::ObjectFormat::kSha1;
}

}  // namespace quorate::objects
