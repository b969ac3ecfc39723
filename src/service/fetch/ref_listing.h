// RefListing: a rendered answer about references, as RefCache keeps it. ListingReader turns it into bytes.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "git/pack/gzip_parts.h"
#include "service/fetch/ref_sections.h"

namespace quorate::service {

// Immutable; safe from any thread.
class RefListing {
 public:
  // An answer without references.
  static std::shared_ptr<const RefListing> Of(std::string text);
  // `parts` are made from `sections`, at `ref_version`. `former` is null or an answer to the same question.
  RefListing(AnswerParts parts, RefSections sections, Lsn ref_version, const RefListing* former);

  const AnswerParts& parts() const { return parts_; }
  const RefSections& sections() const { return sections_; }
  std::size_t size() const { return size_; }
  // The memory that it may take, with its compressed form.
  std::size_t weight() const {
    return size_ + (is_worth_compressing() ? size_ * 3 / 4 : 0) + sections_.overhead();
  }
  // A ref version at which the text and the configuration were the same as now. It stays while both stay.
  Lsn same_since() const { return same_since_; }

  // A shorter answer arrives within a round trip or two anyway.
  bool is_worth_compressing() const { return size_ >= 32 << 10; }
  // Compresses the parts that no earlier answer has compressed. Blocks.
  void Compress() const;
  // Of the gzip stream. Nullopt before Compress().
  std::optional<std::size_t> compressed_size() const;

 private:
  const AnswerParts parts_;
  const RefSections sections_;
  std::size_t size_ = 0;
  Lsn same_since_;
  mutable std::atomic<std::size_t> compressed_size_ = 0;
};

// Used by one thread. Does not block.
class ListingReader {
 public:
  // REQUIRES: with `gzip`, the listing was compressed.
  ListingReader(std::shared_ptr<const RefListing> listing, bool gzip);

  bool is_gzip() const { return gzip_.has_value(); }
  // Of all pieces.
  std::size_t size() const { return gzip_ ? *listing_->compressed_size() : listing_->size(); }
  // Returns about 256 KiB, valid until the next call. REQUIRES: !done().
  std::string_view Next();
  bool done() const { return next_ == listing_->parts().size(); }

 private:
  std::shared_ptr<const RefListing> listing_;
  std::optional<git::GzipWriter> gzip_;
  std::size_t next_ = 0;
  std::string piece_;
};

}  // namespace quorate::service
