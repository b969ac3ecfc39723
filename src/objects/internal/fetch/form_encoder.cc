#include "objects/internal/fetch/form_encoder.h"

#include <algorithm>
#include <memory>
#include <string>

#include "git/pack/delta.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {
namespace {

ObjectCache::Compressed CompressForm(std::string_view bytes) {
  std::string stream = git::Deflate(bytes);
  stream.shrink_to_fit();
  return {.stream = std::make_shared<const std::string>(std::move(stream)), .size = bytes.size()};
}

}  // namespace

Result<PackedForm> FormEncoder::Whole(const git::ObjectId& id) {
  const auto read = std::exchange(read_, std::nullopt);
  if (const auto known = source_.cache().forms.Find({id, id})) {
    return Use({id, id}, *known, /*is_new=*/false);
  }
  const SharedObject object =
      read && read->first == id ? read->second : QUORATE_TRY(ReadChecked(id, size_max_));
  return Use({id, id}, CompressForm(object.content), /*is_new=*/true);
}

Result<std::optional<PackedForm>> FormEncoder::Delta(const git::ObjectId& id,
                                                     const git::ObjectId& base,
                                                     std::uint64_t size_min) {
  constexpr std::uint64_t kSmallBaseBytes = 256 << 10;
  constexpr std::uint64_t kBaseBytesMax = 1 << 30;
  read_.reset();
  if (const auto whole = source_.cache().forms.Find({id, id}); whole && whole->size < size_min) {
    return std::optional<PackedForm>();
  }
  std::optional<ObjectCache::Compressed> delta = source_.cache().forms.Find({id, base});
  const bool is_new = !delta;
  if (is_new) {
    const std::string_view content =
        read_.emplace(id, QUORATE_TRY(ReadChecked(id, size_max_))).second.content;
    if (content.size() < size_min) {
      return std::optional<PackedForm>();
    }
    const Result<SharedObject> former = ReadChecked(
        base, std::clamp<std::uint64_t>(2 * content.size(), kSmallBaseBytes, kBaseBytesMax));
    const std::optional<std::string> bytes =
        former ? git::ComputeDelta(former->content, content, content.size() / 2) : std::nullopt;
    delta = bytes ? CompressForm(*bytes) : ObjectCache::Compressed();
  }
  PackedForm form = Use({id, base}, *delta, is_new);
  return form.stream.empty() ? std::nullopt : std::optional(std::move(form));
}

// All repositories share the cache, so only what hashes to its name may enter it.
Result<SharedObject> FormEncoder::ReadChecked(const git::ObjectId& id, std::uint64_t size_max) {
  std::optional<SharedObject> object = QUORATE_TRY(source_.Find(id, size_max));
  if (!object) {
    return Error(Code::kNotFound, "object " + id.ToHex() + " does not exist");
  }
  if (!git::HashesTo(id, object->type, object->content)) {
    return Error(Code::kCorruption, "object " + id.ToHex() + " does not hash to its name");
  }
  work_ += object->content.size() + object->work;
  return *std::move(object);
}

// A fetch that is larger than the cache would displace its own beginning, and the next one would find nothing.
PackedForm FormEncoder::Use(const Key& key, const ObjectCache::Compressed& compressed,
                            bool is_new) {
  auto& forms = source_.cache().forms;
  const std::string_view stream =
      compressed.stream == nullptr ? std::string_view() : *compressed.stream;
  const std::size_t bytes = stream.size() + 2 * sizeof(std::string);
  cached_ += forms.Takes(bytes) ? decltype(ObjectCache::forms)::WeightOf(bytes) : 0;
  if (is_new && cached_ < forms.bytes_max() / 8 * 7) {
    forms.Insert(key, compressed, bytes);
  }
  return {.stream = stream, .size = compressed.size, .owner = compressed.stream};
}

}  // namespace quorate::objects::internal
