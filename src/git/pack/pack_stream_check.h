// PackStreamCheck inflates the entries of a pack as it passes by, in constant memory.
//
// `git pack-objects --stdout` copies stored entries without reading them, and gives the result a new checksum. So only the
// checksums of zlib show that a stored byte has changed. Deltas are not resolved, and no object is hashed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "git/object/object_id.h"

struct z_stream_s;

namespace quorate::git {

class PackStreamCheck {
 public:
  explicit PackStreamCheck(ObjectFormat format);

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

  const std::size_t id_size_;
  const std::unique_ptr<z_stream_s, void (*)(z_stream_s*)> stream_;
  Part at_ = Part::kHeader;
  std::string head_;  // The bytes of the present part, unless that is kData.
  std::uint32_t entries_left_ = 0;
  std::uint64_t size_ = 0;  // To which the entry inflates.
};

}  // namespace quorate::git
