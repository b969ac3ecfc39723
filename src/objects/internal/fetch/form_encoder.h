// FormEncoder compresses the objects of one fetch that cannot be copied.
//
// The results go into the node's cache, because the next fetch needs nearly the same. Used by one
// thread at a time. Fails if an object is damaged, was removed, or is larger than `size_max`.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "base/result.h"
#include "objects/fetch_source.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {

class FormEncoder {
 public:
  // `source` must outlive the encoder.
  FormEncoder(FetchSource& source, std::uint64_t size_max) : source_(source), size_max_(size_max) {}

  Result<PackedForm> Whole(const git::ObjectId& id);
  // Returns the object as a delta on `base`. Returns nullopt if the delta saves too little, or if the object is smaller
  // than `size_min`.
  Result<std::optional<PackedForm>> Delta(const git::ObjectId& id, const git::ObjectId& base,
                                          std::uint64_t size_min);

  // Returns the bytes that the encoder has unpacked so far.
  std::uint64_t work() const { return work_; }

 private:
  using Key = std::pair<git::ObjectId, git::ObjectId>;

  Result<SharedObject> ReadChecked(const git::ObjectId& id, std::uint64_t size_max);
  PackedForm Use(const Key& key, const ObjectCache::Compressed& compressed, bool is_new);

  FetchSource& source_;
  const std::uint64_t size_max_;
  // The object that the last Delta() has read. If that call returned nullopt, Whole() reuses the object.
  std::optional<std::pair<git::ObjectId, SharedObject>> read_;
  std::uint64_t work_ = 0;
  std::uint64_t cached_ = 0;  // The bytes of this encoder's cached results, with overhead.
};

}  // namespace quorate::objects::internal
