#include "objects/internal/prune/links.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include "git/object/link_scanner.h"
#include "objects/internal/common/git_step.h"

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
  std::optional<git::LinkScanner> scanner_;  // For the object whose content comes.
  std::uint64_t left_ = 0;
};

}  // namespace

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

}  // namespace quorate::objects::internal
