#include "git/pack_format.h"

#include <openssl/evp.h>

#include <algorithm>

#include "base/check.h"

namespace quorate::git {
namespace {

const EVP_MD* HashOf(ObjectFormat format) {
  return format == ObjectFormat::kSha1 ? EVP_sha1() : EVP_sha256();
}

}  // namespace

std::string PackChecksum(ObjectFormat format, std::string_view bytes) {
  std::string checksum(RawSize(format), '\0');
  unsigned int size = 0;
  QUORATE_CHECK(EVP_Digest(bytes.data(), bytes.size(),
                           reinterpret_cast<unsigned char*>(checksum.data()), &size, HashOf(format),
                           nullptr) == 1);
  QUORATE_CHECK(size == checksum.size());
  return checksum;
}

TrailerCheck::TrailerCheck(ObjectFormat format)
    : trailer_size_(RawSize(format)), context_(EVP_MD_CTX_new(), &EVP_MD_CTX_free) {
  QUORATE_CHECK(context_ != nullptr &&
                EVP_DigestInit_ex(context_.get(), HashOf(format), nullptr) == 1);
}

void TrailerCheck::Hash(std::string_view bytes) {
  QUORATE_CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
}

void TrailerCheck::Update(std::string_view bytes) {
  const std::size_t size = tail_.size() + bytes.size();
  const std::size_t content = size - std::min(size, trailer_size_);
  const std::size_t of_tail = std::min(content, tail_.size());
  Hash(std::string_view(tail_).substr(0, of_tail));
  Hash(bytes.substr(0, content - of_tail));
  tail_.erase(0, of_tail).append(bytes.substr(content - of_tail));
}

bool TrailerCheck::Finish() {
  std::string checksum(trailer_size_, '\0');
  QUORATE_CHECK(EVP_DigestFinal_ex(context_.get(),
                                   reinterpret_cast<unsigned char*>(checksum.data()),
                                   nullptr) == 1);
  return checksum == tail_;
}

}  // namespace quorate::git
