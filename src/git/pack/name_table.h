// NameTable: the sorted object names of a pack index or a commit-graph, with their fan-out table.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "git/object/object_id.h"

namespace quorate::git {

// Pure. Borrows its bytes, and never reads beyond them.
class NameTable {
 public:
  static constexpr std::size_t kFanoutBytes = std::size_t{256} * 4;

  // `names` may continue after the last name. Returns nullopt if either is too short.
  static std::optional<NameTable> Parse(ObjectFormat format, std::string_view fanout,
                                        std::string_view names);

  std::uint32_t count() const { return count_; }
  std::optional<std::uint32_t> Find(const ObjectId& id) const;
  // The position of the first name that is `id` or later; count() if there is none.
  std::uint32_t LowerBound(const ObjectId& id) const;
  // REQUIRES: position < count().
  ObjectId At(std::uint32_t position) const;

 private:
  NameTable(ObjectFormat format, std::string_view fanout, std::string_view names,
            std::uint32_t count)
      : format_(format), fanout_(fanout), names_(names), count_(count) {}

  ObjectFormat format_;
  std::string_view fanout_;
  std::string_view names_;
  std::uint32_t count_;
};

}  // namespace quorate::git
