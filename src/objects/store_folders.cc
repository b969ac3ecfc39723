#include "objects/store_folders.h"

namespace quorate::objects {

Status CheckFolders(env::FileSystem& files, const std::string& root) {
  for (const std::string& top : {root + "/objects", root + "/lfs"}) {
    for (const std::string& name : QUORATE_TRY(files.ListIfPresent(top))) {
      QUORATE_TRY(files.ListIfPresent(top + "/" + name));
    }
  }
  return Ok();
}

}  // namespace quorate::objects
