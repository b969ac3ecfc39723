#include "objects/unsettled_files.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "env/posix/mapped_file.h"
#include "git/pack/pack_index.h"

namespace quorate::objects {
namespace {

class UnsettledSearch {
 public:
  UnsettledSearch(const ObjectStore& store, env::FileSystem& files,
                  const std::vector<git::ObjectId>& purged)
      : root_(std::filesystem::path(store.objects_directory()).parent_path().string() + "/"),
        format_(store.format()),
        files_(files),
        purged_(purged) {}

  // Files move from incoming/ to staged/, so this order misses none.
  Result<UnsettledFiles> Run() {
    for (const std::string& name : QUORATE_TRY(files_.ListIfPresent(root_ + "incoming"))) {
      QUORATE_TRY(AddIncoming(name));
    }
    for (const std::string& name : QUORATE_TRY(files_.ListIfPresent(root_ + "staged"))) {
      if (name.ends_with(".pack")) {
        AddPack("staged/" + name, "staged/" + name.substr(0, name.rfind('.')) + ".idx");
      }
    }
    return std::move(found_);
  }

 private:
  Status AddIncoming(const std::string& name) {
    const std::string path = "incoming/" + name;
    if (name.starts_with("lfs-")) {
      AddLfsPart(name);
    } else if (name.starts_with("copy-") && name.ends_with(".pack")) {
      AddPack(path, std::nullopt);
    } else if (HexDecode(name)) {  // A quarantine.
      const std::string packs = path + "/objects/pack/";
      const std::vector<std::string> names = QUORATE_TRY(files_.ListIfPresent(root_ + packs));
      const auto index =
          std::ranges::find_if(names, [](const std::string& one) { return one.ends_with(".idx"); });
      AddPack(path, index == names.end() ? std::nullopt : std::optional(packs + *index));
    }
    return Ok();
  }

  void AddLfsPart(const std::string& name) {
    const auto is_its_id = [&name](const git::ObjectId& id) {
      return name.starts_with("lfs-" + id.ToHex() + "-");
    };
    if (purged_.empty()) {
      found_.unknown.insert("incoming/" + name);
    } else if (std::ranges::any_of(purged_, is_its_id)) {
      found_.with_purged.insert("incoming/" + name);
    }
  }

  void AddPack(const std::string& path, const std::optional<std::string>& index) {
    if (!purged_.empty() && std::ranges::count(purged_, format_, &git::ObjectId::format) == 0) {
      return;  // Only LFS files were purged.
    }
    const std::optional<bool> has = index && !purged_.empty() ? HasPurged(*index) : std::nullopt;
    if (!has) {
      found_.unknown.insert(path);
    } else if (*has) {
      found_.with_purged.insert(path);
    }
  }

  // Returns nothing if the index is unfinished or gone.
  std::optional<bool> HasPurged(const std::string& path) const {
    const auto file = env::MappedFile::Open(root_ + path);
    if (!file) {
      return std::nullopt;
    }
    const auto index = git::PackIndex::Parse(format_, (*file)->bytes());
    const bool has = index && std::ranges::any_of(purged_, [&](const git::ObjectId& id) {
                       return id.format() == format_ && index->names().Find(id).has_value();
                     });
    return index && !(*file)->failed() ? std::optional(has) : std::nullopt;
  }

  const std::string root_;
  const git::ObjectFormat format_;
  env::FileSystem& files_;
  const std::vector<git::ObjectId>& purged_;
  UnsettledFiles found_;
};

}  // namespace

Result<UnsettledFiles> FindUnsettledFiles(const ObjectStore& store, env::FileSystem& files,
                                          const std::vector<git::ObjectId>& purged) {
  return UnsettledSearch(store, files, purged).Run();
}

}  // namespace quorate::objects
