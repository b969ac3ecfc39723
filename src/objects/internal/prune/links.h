// Lists the objects of packs, and the objects to which they refer directly.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/child.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/internal/git_child.h"

namespace quorate::objects::internal {

using OnLink = std::function<void(const git::ObjectId& to)>;
// Submodules do not count. What cannot be read has no further links.
void ForEachLink(git::ObjectFormat format, git::ObjectType type, std::string_view content,
                 const OnLink& on_link);

// The same for content that arrives in pieces. It keeps a few bytes, however large the object is.
class LinkScanner {
 public:
  LinkScanner(git::ObjectFormat format, git::ObjectType type)
      : format_(format), type_(type), ended_(type == git::ObjectType::kBlob) {}
  void Add(std::string_view bytes, const OnLink& on_link);

 private:
  enum class EntryPart : std::uint8_t { kMode, kName, kId };

  void ScanHeader(std::string_view& bytes, const OnLink& on_link);
  void ScanEntry(std::string_view& bytes, const OnLink& on_link);
  bool Gather(std::string_view& bytes, std::size_t size);

  git::ObjectFormat format_;
  git::ObjectType type_;
  bool ended_;
  bool first_line_ = true;
  EntryPart part_ = EntryPart::kMode;
  std::uint32_t mode_ = 0;
  std::string gathered_;  // The beginning of a header line, or of an entry's id.
};

// For all objects in the packs of `place`, without its alternates. Blocks, for minutes with many of them.
Status ForEachLinkIn(
    const GitPlace& place, git::ObjectFormat format, env::ChildLauncher& children,
    const std::stop_token& cancelled,
    const std::function<void(const git::ObjectId& from, const git::ObjectId& to)>& on_link);

// For the same objects, without reading their content. Also fails like `visit`.
Status ForEachObjectIn(const GitPlace& place, git::ObjectFormat format,
                       env::ChildLauncher& children, const std::stop_token& cancelled,
                       const std::function<Status(const git::ObjectId& id, git::ObjectType type,
                                                  std::uint64_t size)>& visit);

}  // namespace quorate::objects::internal
