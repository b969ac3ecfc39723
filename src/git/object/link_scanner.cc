#include "git/object/link_scanner.h"

#include <algorithm>
#include <optional>

#include "git/object/parsed_object.h"

namespace quorate::git {

void ForEachLink(ObjectFormat format, ObjectType type, std::string_view content,
                 const OnLink& on_link) {
  LinkScanner(format, type).Add(content, on_link);
}

void LinkScanner::Add(std::string_view bytes, const OnLink& on_link) {
  while (!ended_ && !bytes.empty()) {
    if (type_ == ObjectType::kTree) {
      ScanEntry(bytes, on_link);
    } else {
      ScanHeader(bytes, on_link);
    }
  }
}

// A tag begins with the line "object <id>", and a commit with "tree <id>" and "parent <id>"...
void LinkScanner::ScanHeader(std::string_view& bytes, const OnLink& on_link) {
  const bool is_tag = type_ == ObjectType::kTag;
  const std::string_view name = is_tag ? "object " : (first_line_ ? "tree " : "parent ");
  if (!Gather(bytes, name.size() + HexSize(format_) + 1)) {
    return;
  }
  std::string_view line = gathered_;
  const std::optional<ObjectId> id =
      TakePrefix(line, name) && line.ends_with('\n')
          ? ObjectId::FromHex(format_, line.substr(0, HexSize(format_)))
          : std::nullopt;
  if (id) {
    on_link(*id);
  }
  ended_ = !id || is_tag;
  first_line_ = false;
  gathered_.clear();
}

// An entry is "<octal mode> <name>\0<raw id>".
void LinkScanner::ScanEntry(std::string_view& bytes, const OnLink& on_link) {
  if (part_ == EntryPart::kMode) {
    const char c = bytes.front();
    bytes.remove_prefix(1);
    if (c == ' ') {
      part_ = EntryPart::kName;
    } else {
      ended_ = c < '0' || c > '7';
      mode_ = (mode_ << 3) + static_cast<std::uint32_t>(c - '0');
    }
  } else if (part_ == EntryPart::kName) {
    const std::size_t end = bytes.find('\0');
    bytes.remove_prefix(std::min(end, bytes.size() - 1) + 1);
    part_ = end == std::string_view::npos ? EntryPart::kName : EntryPart::kId;
  } else if (Gather(bytes, RawSize(format_))) {
    const std::optional<ObjectId> id = ObjectId::FromRaw(format_, gathered_);
    if (id && TreeEntry{.mode = mode_, .name = {}, .id = *id}.type()) {
      on_link(*id);
    }
    part_ = EntryPart::kMode;
    mode_ = 0;
    gathered_.clear();
  }
}

// Moves bytes to `gathered_`. Returns whether it has `size` of them now.
bool LinkScanner::Gather(std::string_view& bytes, std::size_t size) {
  const std::string_view some = bytes.substr(0, size - gathered_.size());
  gathered_ += some;
  bytes.remove_prefix(some.size());
  return gathered_.size() == size;
}

}  // namespace quorate::git
