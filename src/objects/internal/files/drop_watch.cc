#include "objects/internal/files/drop_watch.h"

#include "git/object/link_scanner.h"

namespace quorate::objects::internal {

void DropWatch::Begin(Names names) {
  const MutexLock lock(mutex_);
  watches_ = names != nullptr;
  names_ = std::move(names);
  packs_.clear();
  needed_ = false;
}

void DropWatch::OnObjects(git::ObjectFormat format,
                          const std::vector<git::UnpackedObject>& objects) {
  if (!watches_ || needed_) {
    return;
  }
  Names names;
  {
    const MutexLock lock(mutex_);
    names = names_;
  }
  const auto look = [&](const git::ObjectId& id) {
    if (names != nullptr && names->Contains(id)) {
      needed_ = true;
    }
  };
  for (const git::UnpackedObject& object : objects) {
    look(object.id);
    git::ForEachLink(format, object.type, object.content, look);
  }
}

void DropWatch::OnPack(const std::string& name) {
  if (watches_) {
    const MutexLock lock(mutex_);
    packs_.push_back(name);
  }
}

}  // namespace quorate::objects::internal
