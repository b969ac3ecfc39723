// How the bytes of an LFS file enter an LfsStore.
#include <fmt/format.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/fault_point.h"
#include "objects/internal/common/lfs_part.h"
#include "objects/lfs_store.h"

namespace quorate::objects {

// A file that no transaction has committed yet. Without its hold, Sweep() removes it unless an entry names it.
class LfsStore::Received final : public QuarantinedPack {
 public:
  Received(PackRecord record, Hold hold) : record_(std::move(record)), hold_(std::move(hold)) {}

  const PackRecord& record() const override { return record_; }
  Status Persist() override { return Ok(); }
  Status Discard() override {
    hold_.reset();
    return Ok();
  }

 private:
  const PackRecord record_;
  Hold hold_;
};

// Gathers a small file in memory, and a larger one in a Part that other members may read.
class LfsStore::Receiver final : public LfsReceiver {
 public:
  Receiver(LfsStore& store, const Sha256Digest& id, std::optional<std::uint64_t> size)
      : store_(store), id_(id), announced_(size) {}
  ~Receiver() override {
    Withdraw();
    if (told_at_ > 0 && !finished_) {
      store_.on_arriving_(id_);  // The others find it gone, and remove their parts.
    }
  }

  Receiver(const Receiver&) = delete;
  Receiver& operator=(const Receiver&) = delete;

  Status Write(std::string_view bytes) override {
    size_ += bytes.size();
    if (announced_ && size_ > *announced_) {
      return Error(Code::kInvalidArgument,
                   fmt::format("the file has more than the announced {} bytes", *announced_));
    }
    if (size_ <= store_.inline_bytes_max_) {
      small_.append(bytes);
      return Ok();
    }
    QUORATE_TRY(QUORATE_FAULT_STATUS("lfs.write"));
    QUORATE_TRY(Spill());
    QUORATE_TRY(part_->Append(bytes));
    if (store_.on_arriving_ && size_ - told_at_ >= kTellEvery) {
      told_at_ = size_;
      store_.on_arriving_(id_);
    }
    return Ok();
  }

  Result<std::unique_ptr<QuarantinedPack>> Finish() override {
    if (announced_ && size_ != *announced_) {
      return Error(Code::kInvalidArgument,
                   fmt::format("the file has {} bytes, not the announced {}", size_, *announced_));
    }
    // An entry cannot contain an empty file, and a file that has its record gets no entry.
    const bool is_inline = !small_.empty() && !store_.IsLost(id_);
    QUORATE_TRY(is_inline ? Ok() : Spill());
    const Sha256Digest found = is_inline ? Sha256(small_) : QUORATE_TRY(part_->Close());
    if (found != id_) {
      return Error(Code::kInvalidArgument, fmt::format("the bytes have the SHA-256 {}, not {}",
                                                       found.ToHex(), id_.ToHex()));
    }
    Hold hold = is_inline ? nullptr : store_.HoldOne(id_);
    QUORATE_TRY(is_inline ? Ok() : store_.Place(*part_, id_));
    finished_ = true;
    Withdraw();
    PackRecord record{.digest = id_,
                      .size = size_,
                      .objects = 0,
                      .inline_bytes = std::move(small_),
                      .kind = PackKind::kLfsFile};
    return std::unique_ptr<QuarantinedPack>(
        std::make_unique<Received>(std::move(record), std::move(hold)));
  }

 private:
  static constexpr std::uint64_t kTellEvery = 8 << 20;

  Status Spill() {
    if (part_ != nullptr) {
      return Ok();
    }
    part_ = QUORATE_TRY(store_.NewPart(id_));
    {
      const MutexLock lock(store_.mutex_);
      listed_ = store_.arriving_.emplace(id_, part_->path());
    }
    return part_->Append(std::exchange(small_, {}));
  }

  void Withdraw() {
    if (part_ != nullptr) {
      const MutexLock lock(store_.mutex_);
      store_.arriving_.erase(listed_);
    }
    part_.reset();
  }

  LfsStore& store_;
  const Sha256Digest id_;
  const std::optional<std::uint64_t> announced_;
  std::uint64_t size_ = 0;
  std::uint64_t told_at_ = 0;
  bool finished_ = false;
  std::string small_;
  std::unique_ptr<Part> part_;
  std::multimap<Sha256Digest, std::string>::iterator listed_;  // Valid with `part_`.
};

std::unique_ptr<LfsReceiver> LfsStore::NewReceiver(const Sha256Digest& id,
                                                   std::optional<std::uint64_t> size) {
  return std::make_unique<Receiver>(*this, id, size);
}

Result<std::unique_ptr<QuarantinedPack>> LfsStore::Adopt(const Sha256Digest& id,
                                                         std::uint64_t size) {
  Hold hold = HoldOne(id);
  if (!Keep({.digest = id, .entry = {}, .kind = PackKind::kLfsFile})) {
    return Error(Code::kNotFound, fmt::format("LFS file {} is not on this node", id.ToHex()));
  }
  if (QUORATE_TRY(files_.FileSize(PathOf(id))) != size) {
    return Error(Code::kCorruption,
                 fmt::format("LFS file {} has another size on this node", id.ToHex()));
  }
  PackRecord record{
      .digest = id, .size = size, .objects = 0, .inline_bytes = {}, .kind = PackKind::kLfsFile};
  return std::unique_ptr<QuarantinedPack>(
      std::make_unique<Received>(std::move(record), std::move(hold)));
}

}  // namespace quorate::objects
