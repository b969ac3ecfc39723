// PackStream: writes the pack of a fetch, piece by piece.
//
// It copies the compressed bytes of an object if they are a delta on an object that the client has or
// gets. Otherwise it tries a delta on the former version at the same path, and else sends the object whole.
// What it has to compress goes into the node's cache, because the next fetch needs nearly the same.
//
// Used by one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "git/pack/pack_format.h"
#include "objects/fetch_source.h"
#include "objects/internal/fetch/new_objects.h"

namespace quorate::objects::internal {

class PackStream {
 public:
  struct Options {
    bool thin = false;
    bool offset_deltas = false;
  };

  // `source` outlives the stream.
  PackStream(git::ObjectFormat format, FetchSource& source, FetchItems items, Options options)
      : source_(source), items_(std::move(items)), options_(options), hasher_(format) {}

  // Chooses the order and the bases; reads no content. Call it first. Fails like FetchAnswer::Plan().
  Status Plan();

  // Like FetchAnswer::Next(). The result is valid until the next call.
  Result<std::string_view> Next(std::size_t bytes);
  bool done() const { return done_; }

 private:
  using Index = FetchItems::Index;
  enum class Stage : std::uint8_t { kWaiting, kOpen, kPlaced };
  struct Place {
    Stage stage = Stage::kWaiting;
    std::uint8_t depth = 0;    // Of its delta, at most.
    std::uint64_t offset = 0;  // Known once it is written.
  };
  struct Step {
    Index item = 0;
    std::optional<Index> base{};
    std::optional<PackedForm> stored{};  // A delta on `base`, or the whole object.
  };

  Result<Step> OpenStep(Index item);
  Status PlaceStep(Step step);
  bool IsUsableBase(std::optional<Index> base) const;
  Status CheckSize(const Step& step);

  Result<PackedForm> FormOf(Step step);
  Result<PackedForm> Encode(const git::ObjectId& id, const git::ObjectId& base);
  Result<std::optional<SharedObject>> ReadChecked(const git::ObjectId& id);
  void BeginEntry(Index item, PackedForm form);

  FetchSource& source_;
  const FetchItems items_;
  const Options options_;
  std::vector<Place> places_;  // Of each item.
  std::vector<Step> steps_;    // In the order of the pack.

  git::PackHasher hasher_;
  std::size_t next_step_ = 0;
  PackedForm current_;         // Its stream has the bytes that are not yet written.
  std::uint64_t written_ = 0;  // Before piece_.
  std::uint64_t work_ = 0;     // Bytes read for piece_.
  std::string piece_;
  bool done_ = false;
};

}  // namespace quorate::objects::internal
