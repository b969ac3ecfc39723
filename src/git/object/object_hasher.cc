#include "git/object/object_hasher.h"

#include <quorate_codecs.h>

#include <array>

namespace quorate::git {

ObjectHasher::ObjectHasher(ObjectFormat format)
    : sha1_(format == ObjectFormat::kSha1 ? qc_sha1_new() : nullptr, &qc_sha1_free) {
  if (sha1_ == nullptr) {
    sha256_.emplace();
  }
}

void ObjectHasher::Update(std::string_view bytes) {
  if (sha256_) {
    sha256_->Update(bytes);
  } else {
    qc_sha1_update(sha1_.get(), bytes.data(), bytes.size());
  }
}

Result<ObjectId> ObjectHasher::Finish() {
  if (sha256_) {
    return *ObjectId::FromRaw(ObjectFormat::kSha256, sha256_->Finish().view());
  }
  std::array<char, RawSize(ObjectFormat::kSha1)> digest{};
  if (!qc_sha1_finish(sha1_.get(), digest.data())) {
    return Error(Code::kInvalidArgument, "an object is part of a collision attack on SHA-1");
  }
  return *ObjectId::FromRaw(ObjectFormat::kSha1, std::string_view(digest));
}

}  // namespace quorate::git
