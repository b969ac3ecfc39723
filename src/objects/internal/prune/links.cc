#include "objects/internal/prune/links.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include "git/object/parsed_object.h"
#include "objects/internal/git_step.h"

namespace quorate::objects::internal {
namespace {

struct BatchHead {
  git::ObjectId id;
  git::ObjectType type;
  std::uint64_t size;
};

// "<id> <type> <size>"
Result<BatchHead> ParseBatchHead(git::ObjectFormat format, std::string_view head) {
  const std::size_t first = head.find(' ');
  const std::size_t last = head.rfind(' ');
  const auto id = git::ObjectId::FromHex(format, head.substr(0, first));
  std::uint64_t size = 0;
  const bool has_size =
      last != std::string_view::npos &&
      std::from_chars(head.data() + last + 1, head.data() + head.size(), size).ec == std::errc();
  const auto type = has_size && last > first
                        ? git::ParseTypeName(head.substr(first + 1, last - first - 1))
                        : std::nullopt;
  if (!id || !type) {
    return Error(Code::kCorruption, "git cat-file said: " + std::string(head));
  }
  return BatchHead{.id = *id, .type = *type, .size = size};
}

// Reads what `git cat-file --batch` writes: "<id> <type> <size>\n<content>\n" for each object.
class BatchReader {
 public:
  using OnLinkOf = std::function<void(const git::ObjectId& from, const git::ObjectId& to)>;

  BatchReader(git::ObjectFormat format, const OnLinkOf& on_link)
      : format_(format), on_link_(on_link) {}

  Status Add(std::string_view bytes) {
    while (!bytes.empty()) {
      if (!scanner_) {
        const std::size_t end = bytes.find('\n');
        head_ += bytes.substr(0, end);
        bytes.remove_prefix(std::min(end, bytes.size() - 1) + 1);
        if (end != std::string_view::npos) {
          QUORATE_TRY(ReadHead());
        }
      } else if (left_ > 0) {
        const std::string_view some = bytes.substr(0, left_);
        scanner_->Add(some, [this](const git::ObjectId& to) { on_link_(id_, to); });
        left_ -= some.size();
        bytes.remove_prefix(some.size());
      } else {
        bytes.remove_prefix(1);  // The line feed after the content.
        scanner_.reset();
      }
    }
    return Ok();
  }

 private:
  Status ReadHead() {
    const BatchHead head = QUORATE_TRY(ParseBatchHead(format_, head_));
    id_ = head.id;
    scanner_.emplace(format_, head.type);
    left_ = head.size;
    head_.clear();
    return Ok();
  }

  const git::ObjectFormat format_;
  const OnLinkOf& on_link_;
  std::string head_;
  git::ObjectId id_;
  std::optional<LinkScanner> scanner_;  // For the object whose content comes.
  std::uint64_t left_ = 0;
};

}  // namespace

void ForEachLink(git::ObjectFormat format, git::ObjectType type, std::string_view content,
                 const OnLink& on_link) {
  LinkScanner(format, type).Add(content, on_link);
}

void LinkScanner::Add(std::string_view bytes, const OnLink& on_link) {
  while (!ended_ && !bytes.empty()) {
    if (type_ == git::ObjectType::kTree) {
      ScanEntry(bytes, on_link);
    } else {
      ScanHeader(bytes, on_link);
    }
  }
}

// A tag begins with the line "object <id>", and a commit with "tree <id>" and "parent <id>"...
void LinkScanner::ScanHeader(std::string_view& bytes, const OnLink& on_link) {
  const bool is_tag = type_ == git::ObjectType::kTag;
  const std::string_view name = is_tag ? "object " : (first_line_ ? "tree " : "parent ");
  if (!Gather(bytes, name.size() + git::HexSize(format_) + 1)) {
    return;
  }
  std::string_view line = gathered_;
  const std::optional<git::ObjectId> id =
      git::TakePrefix(line, name) && line.ends_with('\n')
          ? git::ObjectId::FromHex(format_, line.substr(0, git::HexSize(format_)))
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
  } else if (Gather(bytes, git::RawSize(format_))) {
    const std::optional<git::ObjectId> id = git::ObjectId::FromRaw(format_, gathered_);
    if (id && git::TreeEntry{.mode = mode_, .name = {}, .id = *id}.type()) {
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

Status ForEachLinkIn(
    const GitPlace& place, git::ObjectFormat format, env::ChildLauncher& children,
    const std::stop_token& cancelled,
    const std::function<void(const git::ObjectId& from, const git::ObjectId& to)>& on_link) {
  GitPlace alone = place;
  alone.alternates.clear();
  const auto step = QUORATE_TRY(
      GitStep::Start(children, alone, cancelled,
                     {"cat-file", "--batch-all-objects", "--batch", "--unordered", "--buffer"},
                     /*background=*/true));
  BatchReader reader(format, on_link);
  return step->Finish([&reader](std::string_view bytes) { return reader.Add(bytes); });
}

Status ForEachObjectIn(const GitPlace& place, git::ObjectFormat format,
                       env::ChildLauncher& children, const std::stop_token& cancelled,
                       const std::function<Status(const git::ObjectId& id, git::ObjectType type,
                                                  std::uint64_t size)>& visit) {
  GitPlace alone = place;
  alone.alternates.clear();
  const auto step = QUORATE_TRY(GitStep::Start(
      children, alone, cancelled,
      {"cat-file", "--batch-all-objects", "--batch-check", "--unordered", "--buffer"}));
  std::string line;
  return step->Finish([&](std::string_view bytes) -> Status {
    for (auto end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
      line += bytes.substr(0, end);
      bytes.remove_prefix(end + 1);
      const BatchHead head = QUORATE_TRY(ParseBatchHead(format, line));
      QUORATE_TRY(visit(head.id, head.type, head.size));
      line.clear();
    }
    line += bytes;
    return Ok();
  });
}

}  // namespace quorate::objects::internal
