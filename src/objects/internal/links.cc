#include "objects/internal/links.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "git/parsed_object.h"
#include "objects/internal/git_step.h"

namespace quorate::git::internal {
namespace {

struct BatchHead {
  ObjectId id;
  ObjectType type;
  std::uint64_t size;
};

// "<id> <type> <size>"
Result<BatchHead> ParseBatchHead(ObjectFormat format, std::string_view head) {
  const std::size_t first = head.find(' ');
  const std::size_t last = head.rfind(' ');
  const auto id = ObjectId::FromHex(format, head.substr(0, first));
  std::uint64_t size = 0;
  const bool has_size =
      last != std::string_view::npos &&
      std::from_chars(head.data() + last + 1, head.data() + head.size(), size).ec == std::errc();
  const auto type = has_size && last > first
                        ? ParseTypeName(head.substr(first + 1, last - first - 1))
                        : std::nullopt;
  if (!id || !type) {
    return Error(Code::kCorruption, "git cat-file said: " + std::string(head));
  }
  return BatchHead{.id = *id, .type = *type, .size = size};
}

// Reads what `git cat-file --batch` writes: "<id> <type> <size>\n<content>\n" for each object.
class BatchReader {
 public:
  using OnObject =
      std::function<void(const ObjectId& id, ObjectType type, std::string_view content)>;

  BatchReader(ObjectFormat format, OnObject on_object)
      : format_(format), on_object_(std::move(on_object)) {}

  Status Add(std::string_view bytes) {
    while (!bytes.empty()) {
      if (!type_) {
        const std::size_t end = bytes.find('\n');
        head_ += bytes.substr(0, end);
        bytes.remove_prefix(std::min(end, bytes.size() - 1) + 1);
        if (end != std::string_view::npos) {
          QUORATE_TRY(ReadHead());
        }
        continue;
      }
      // The content, and the line feed after it.
      const std::string_view some = bytes.substr(0, left_);
      if (*type_ != ObjectType::kBlob) {
        content_ += some;
      }
      left_ -= some.size();
      bytes.remove_prefix(some.size());
      if (left_ == 0) {
        if (*type_ != ObjectType::kBlob) {
          content_.pop_back();
          on_object_(id_, *type_, content_);
        }
        type_.reset();
        content_.clear();
      }
    }
    return Ok();
  }

 private:
  Status ReadHead() {
    const BatchHead head = QUORATE_TRY(ParseBatchHead(format_, head_));
    id_ = head.id;
    type_ = head.type;
    left_ = head.size + 1;
    head_.clear();
    return Ok();
  }

  const ObjectFormat format_;
  const OnObject on_object_;
  std::string head_;
  ObjectId id_;
  std::optional<ObjectType> type_;  // Of the object whose content comes.
  std::uint64_t left_ = 0;
  std::string content_;
};

}  // namespace

void ForEachLink(ObjectFormat format, ObjectType type, std::string_view content,
                 const OnLink& on_link) {
  if (type == ObjectType::kCommit) {
    if (const Result<ParsedCommit> commit = ParseCommit(format, content)) {
      on_link(commit->tree);
      std::ranges::for_each(commit->parents, on_link);
    }
  } else if (type == ObjectType::kTag) {
    if (const Result<ParsedTag> tag = ParseTag(format, content)) {
      on_link(tag->target);
    }
  } else if (type == ObjectType::kTree) {
    while (!content.empty()) {
      const Result<TreeEntry> entry = TakeTreeEntry(format, content);
      if (!entry) {
        return;
      }
      if (entry->type()) {
        on_link(entry->id);
      }
    }
  }
}

Status ForEachLinkIn(const GitPlace& place, ObjectFormat format, env::ChildLauncher& children,
                     const std::stop_token& cancelled,
                     const std::function<void(const ObjectId& from, const ObjectId& to)>& on_link) {
  GitPlace alone = place;
  alone.alternates.clear();
  const auto step = QUORATE_TRY(
      GitStep::Start(children, alone, cancelled,
                     {"cat-file", "--batch-all-objects", "--batch", "--unordered", "--buffer"},
                     /*background=*/true));
  BatchReader reader(format, [&](const ObjectId& id, ObjectType type, std::string_view content) {
    ForEachLink(format, type, content, [&](const ObjectId& to) { on_link(id, to); });
  });
  return step->Finish([&reader](std::string_view bytes) { return reader.Add(bytes); });
}

Status ForEachObjectIn(
    const GitPlace& place, ObjectFormat format, env::ChildLauncher& children,
    const std::stop_token& cancelled,
    const std::function<Status(const ObjectId& id, ObjectType type, std::uint64_t size)>& visit) {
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

}  // namespace quorate::git::internal
