// PackStreamCheck inflates the entries of a pack as it passes by, in constant memory.
//
// `git pack-objects --stdout` copies stored entries without reading them, and gives the result a new checksum. So only the
// checksums of zlib show that a stored byte has changed. They do not cover the type of an entry, which only the object's id
// shows. Deltas are not resolved.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "git/object/object_id.h"
#include "git/pack/pack_format.h"

struct z_stream_s;

namespace quorate::git {

class PackStreamCheck {
 public:
  // Gets the id of each entry that is no delta. False: the pack is damaged.
  using CheckId = std::function<bool(const ObjectId&)>;

  // Without `check_id` no object is hashed.
  explicit PackStreamCheck(ObjectFormat format, CheckId check_id = {});

  // False from the first damaged byte on.
  bool Update(std::string_view bytes);
  // Whether a whole pack has passed.
  bool IsComplete() const { return at_ == Part::kTrailer && head_.size() == id_size_; }

 private:
  enum class Part : std::uint8_t { kHeader, kSize, kOffset, kBase, kData, kTrailer, kDamaged };

  Part Take(char byte);
  Part TakeSize();
  Part Inflate(std::string_view& bytes);
  Part Begin(Part part);

  const ObjectFormat format_;
  const CheckId check_id_;
  const std::size_t id_size_;
  const std::unique_ptr<z_stream_s, void (*)(z_stream_s*)> stream_;
  Part at_ = Part::kHeader;
  std::string head_;  // The bytes of the present part, unless that is kData.
  std::uint32_t entries_left_ = 0;
  std::uint64_t size_ = 0;            // To which the entry inflates.
  std::optional<PackHasher> hasher_;  // Of the entry, for check_id_.
};

}  // namespace quorate::git
