#include "peer/certificates.h"

#include <openssl/ssl.h>

#include <array>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/secret_text.h"
#include "peer/internal/pem_context.h"

namespace quorate::peer {

Result<bool> Certificates::Load(const Probe& probe) {
  Result<bool> renewed = Renew(probe);
  if (!renewed && renewed.error().code() == Code::kCancelled) {
    return renewed;
  }
  const std::string refusal = renewed ? "" : renewed.error().message();
  if (refusal != std::exchange(refusal_, refusal) && files_.events.on_refusal) {
    files_.events.on_refusal(refusal);
  }
  return renewed;
}

Result<bool> Certificates::Renew(const Probe& probe) {
  const Texts texts = QUORATE_TRY(Read());
  if (context() != nullptr && texts == in_use_) {
    return false;
  }
  const TlsContext candidate =
      QUORATE_TRY(internal::MakeContext(files_, texts.ca, texts.cert, texts.key));
  if (context() != nullptr && !files_.ca.empty()) {
    // A certificate that is no good itself, such as an expired one, is not worth keeping.
    if (CheckInUse()) {
      QUORATE_TRY(internal::CheckOwnChain(files_, candidate));
    }
    if (Status accepted = probe ? probe(candidate) : Ok(); !accepted) {
      Approach(texts, probe);
      return std::move(accepted).error();
    }
  }
  Use(texts, candidate);
  return true;
}

Result<Certificates::Texts> Certificates::Read() const {
  Texts texts;
  if (!files_.ca.empty()) {
    texts.ca = KeyFileText(QUORATE_TRY(file_system_.ReadFile(files_.ca)));
  }
  texts.cert = KeyFileText(QUORATE_TRY(file_system_.ReadFile(files_.cert)));
  texts.key = KeyFileText(QUORATE_TRY(file_system_.ReadFile(files_.key)));
  return texts;
}

// Takes as much of `wanted` as the other nodes accept. They can then take their next step, too.
void Certificates::Approach(const Texts& wanted, const Probe& probe) {
  const std::string both =
      !in_use_.ca.contains(wanted.ca) ? in_use_.ca + "\n" + wanted.ca : in_use_.ca;
  const std::array steps = {Texts{both, wanted.cert, wanted.key},
                            Texts{both, in_use_.cert, in_use_.key}};
  for (const Texts& step : steps) {
    if (step == in_use_) {
      return;
    }
    if (step == wanted) {
      continue;
    }
    const Result<TlsContext> candidate =
        internal::MakeContext(files_, step.ca, step.cert, step.key);
    if (candidate && probe(*candidate)) {
      Use(step, *candidate);
      return;
    }
  }
}

void Certificates::Use(const Texts& texts, const TlsContext& context) {
  in_use_ = texts;
  if (files_.events.on_use) {
    files_.events.on_use(internal::TimesOf(context));
  }
  const MutexLock lock(mutex_);
  context_ = context;
}

Status Certificates::CheckInUse() const {
  return internal::CheckOwnChain(files_, context());
}

TlsContext Certificates::context() const {
  const MutexLock lock(mutex_);
  return context_;
}

std::string Certificates::fingerprint() const {
  return FingerprintOf(SSL_CTX_get0_certificate(context()->native_handle()));
}

std::string FingerprintOf(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  QUORATE_CHECK(X509_digest(certificate, EVP_sha256(), digest.data(), &size) == 1);
  return HexEncode({reinterpret_cast<const char*>(digest.data()), size});
}

}  // namespace quorate::peer
