#include "objects/internal/read/loose_objects.h"

#include "base/text.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kHeadBytesMax = 32;     // "commit 18446744073709551615\0".
constexpr std::size_t kHeadInputBytes = 128;  // Enough compressed bytes to inflate these.

Error Damaged(const std::string& hex, std::string_view what) {
  return {Code::kCorruption, "loose object " + hex + ": " + std::string(what)};
}

struct ParsedHead {
  ObjectHead head;
  std::size_t length = 0;  // With the NUL.
};

std::optional<ParsedHead> ParseHead(std::string_view bytes) {
  const std::size_t space = bytes.find(' ');
  const std::size_t end = bytes.find('\0');
  if (end == std::string_view::npos || space > end) {
    return std::nullopt;
  }
  const std::optional<git::ObjectType> type = git::ParseTypeName(bytes.substr(0, space));
  const auto size = ParseNumber<std::uint64_t>(bytes.substr(0, end).substr(space + 1));
  if (!type || !size) {
    return std::nullopt;
  }
  return ParsedHead{{*type, *size}, end + 1};
}

Result<ParsedHead> ReadHead(const std::string& hex, std::string_view input) {
  const Result<std::string> bytes = git::InflateHead(input, kHeadBytesMax);
  const std::optional<ParsedHead> head = bytes ? ParseHead(*bytes) : std::nullopt;
  if (!head) {
    return Damaged(hex, "its header is not readable");
  }
  return *head;
}

}  // namespace

Result<std::optional<ObjectHead>> LooseObjects::FindHead(const git::ObjectId& id) {
  const std::string hex = id.ToHex();
  const Result<std::string> input = files_.ReadRange(Path(id), 0, kHeadInputBytes);
  if (!input && input.error().code() == Code::kNotFound) {
    return std::optional<ObjectHead>();
  }
  QUORATE_TRY(input);
  const ParsedHead parsed = QUORATE_TRY(ReadHead(hex, *input));
  return std::optional<ObjectHead>(parsed.head);
}

Result<std::optional<git::Object>> LooseObjects::Find(const git::ObjectId& id,
                                                      std::uint64_t size_max) {
  const std::optional<ObjectHead> head = QUORATE_TRY(FindHead(id));
  if (!head) {
    return std::optional<git::Object>();
  }
  const std::string hex = id.ToHex();
  if (head->size > size_max) {
    return ObjectTooLarge(id, size_max);
  }
  const std::string input = QUORATE_TRY(files_.ReadFile(Path(id)));
  const ParsedHead parsed = QUORATE_TRY(ReadHead(hex, input));
  Result<git::Inflated> inflated = git::InflateExactly(input, parsed.length + head->size);
  if (!inflated) {
    return Damaged(hex, inflated.error().message());
  }
  return std::optional<git::Object>(git::Object{head->type, inflated->bytes.substr(parsed.length)});
}

Result<std::vector<git::ObjectId>> LooseObjects::List(std::size_t count_max) {
  constexpr std::size_t kDirectoryNameSize = 2;
  std::vector<git::ObjectId> ids;
  for (const std::string& directory : QUORATE_TRY(files_.ListIfPresent(objects_))) {
    if (directory.size() != kDirectoryNameSize) {
      continue;
    }
    for (const std::string& name : QUORATE_TRY(files_.List(objects_ + "/" + directory))) {
      if (ids.size() == count_max) {
        return ids;
      }
      if (const auto id = git::ObjectId::FromHex(format_, directory + name)) {
        ids.push_back(*id);
      }
    }
  }
  return ids;
}

std::string LooseObjects::Path(const git::ObjectId& id) const {
  const std::string hex = id.ToHex();
  return objects_ + "/" + hex.substr(0, 2) + "/" + hex.substr(2);
}

}  // namespace quorate::objects::internal
