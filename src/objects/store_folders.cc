#include "objects/store_folders.h"

#include <vector>

namespace quorate::objects {
namespace {

Result<std::vector<std::string>> ListIfFolder(env::FileSystem& files, const std::string& path) {
  Result<std::vector<std::string>> names = files.List(path);
  if (!names && names.error().code() == Code::kNotFound) {
    return std::vector<std::string>();
  }
  return names;
}

}  // namespace

Status CheckFolders(env::FileSystem& files, const std::string& root) {
  for (const std::string& top : {root + "/objects", root + "/lfs"}) {
    for (const std::string& name : QUORATE_TRY(ListIfFolder(files, top))) {
      QUORATE_TRY(ListIfFolder(files, top + "/" + name));
    }
  }
  return Ok();
}

}  // namespace quorate::objects
