#include "git/object/object_id.h"

#include <algorithm>

#include "base/bytes.h"

namespace quorate::git {

std::string_view FormatName(ObjectFormat format) {
  switch (format) {
    case ObjectFormat::kSha1:
      return "sha1";
    case ObjectFormat::kSha256:
      return "sha256";
  }
  return "unknown";
}

std::optional<ObjectFormat> ParseFormatName(std::string_view name) {
  if (name == "sha1") {
    return ObjectFormat::kSha1;
  }
  if (name == "sha256") {
    return ObjectFormat::kSha256;
  }
  return std::nullopt;
}

ObjectId ObjectId::Zero(ObjectFormat format) {
  ObjectId id;
  id.format_ = format;
  return id;
}

std::optional<ObjectId> ObjectId::FromHex(ObjectFormat format, std::string_view hex) {
  if (hex.size() != HexSize(format)) {
    return std::nullopt;
  }
  const std::optional<std::string> raw = HexDecode(hex);
  if (!raw) {
    return std::nullopt;
  }
  return FromRaw(format, *raw);
}

std::string ObjectId::ToHex() const {
  return HexEncode(raw());
}

std::optional<ObjectId> TakeHexId(ObjectFormat format, std::string_view& text, char end) {
  const std::size_t size = HexSize(format);
  if (text.size() <= size || text[size] != end) {
    return std::nullopt;
  }
  const std::optional<ObjectId> id = ObjectId::FromHex(format, text.substr(0, size));
  text.remove_prefix(size + 1);
  return id;
}

}  // namespace quorate::git
