// Finds the objects to which an object refers directly, even if it is too large for the parsers
// of parsed_object.h. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::git {

using OnLink = std::function<void(const ObjectId& to)>;
// Submodules do not count. What cannot be read has no further links.
void ForEachLink(ObjectFormat format, ObjectType type, std::string_view content,
                 const OnLink& on_link);

// The same for content that arrives in pieces. It keeps a few bytes, however large the object is.
class LinkScanner {
 public:
  LinkScanner(ObjectFormat format, ObjectType type)
      : format_(format), type_(type), ended_(type == ObjectType::kBlob) {}
  void Add(std::string_view bytes, const OnLink& on_link);

 private:
  enum class EntryPart : std::uint8_t { kMode, kName, kId };

  void ScanHeader(std::string_view& bytes, const OnLink& on_link);
  void ScanEntry(std::string_view& bytes, const OnLink& on_link);
  bool Gather(std::string_view& bytes, std::size_t size);

  ObjectFormat format_;
  ObjectType type_;
  bool ended_;
  bool first_line_ = true;
  EntryPart part_ = EntryPart::kMode;
  std::uint32_t mode_ = 0;
  std::string gathered_;  // The beginning of a header line, or of an entry's id.
};

}  // namespace quorate::git
