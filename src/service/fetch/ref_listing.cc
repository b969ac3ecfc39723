#include "service/fetch/ref_listing.h"

#include <algorithm>
#include <utility>

namespace quorate::service {

std::shared_ptr<const RefListing> RefListing::Of(std::string text) {
  return std::make_shared<const RefListing>(
      AnswerParts{std::make_shared<const AnswerPart>(std::move(text))}, RefSections(), Lsn(),
      nullptr);
}

RefListing::RefListing(AnswerParts parts, RefSections sections, Lsn ref_version,
                       const RefListing* former)
    : parts_(std::move(parts)), sections_(std::move(sections)), same_since_(ref_version) {
  for (const auto& part : parts_) {
    size_ += part->text().size();
  }
  const auto is_same = [](const auto& a, const auto& b) {
    return a == b || a->text() == b->text();
  };
  if (former != nullptr && former->sections_.config_digest() == sections_.config_digest() &&
      std::ranges::equal(former->parts_, parts_, is_same)) {
    same_since_ = former->same_since_;
  }
}

void RefListing::Compress() const {
  std::size_t size = git::GzipWriter::kFrameBytes;
  for (const auto& part : parts_) {
    size += part->Compressed().blocks.size();
  }
  compressed_size_ = size;
}

std::optional<std::size_t> RefListing::compressed_size() const {
  const std::size_t size = compressed_size_;
  return size == 0 ? std::nullopt : std::optional(size);
}

ListingReader::ListingReader(std::shared_ptr<const RefListing> listing, bool gzip)
    : listing_(std::move(listing)) {
  if (gzip) {
    gzip_.emplace();
  }
}

std::string_view ListingReader::Next() {
  constexpr std::size_t kListingPieceBytes = 256 << 10;
  piece_.clear();
  piece_.reserve(std::min(size(), kListingPieceBytes + (16 << 10)));
  while (!done() && piece_.size() < kListingPieceBytes) {
    const AnswerPart& part = *listing_->parts()[next_++];
    if (gzip_) {
      gzip_->Append(part.Compressed(), piece_);
    } else {
      piece_ += part.text();
    }
  }
  if (gzip_ && done()) {
    gzip_->Finish(piece_);
  }
  return piece_;
}

}  // namespace quorate::service
