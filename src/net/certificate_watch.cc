#include "net/certificate_watch.h"

#include <chrono>
#include <utility>

namespace quorate::net {
namespace {

constexpr std::chrono::seconds kPeriod(5);

}  // namespace

Result<std::shared_ptr<CertificateWatch>> CertificateWatch::Start(peer::CertificateFiles files,
                                                                  const Deps& deps,
                                                                  OnChange on_change) {
  auto watch = std::make_shared<CertificateWatch>(std::move(files), deps, std::move(on_change));
  QUORATE_TRY(watch->certificates_.Load());
  watch->on_change_(watch->certificates_.fingerprint());
  watch->strand_->Post([weak = watch->weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->Schedule();
    }
  });
  return watch;
}

void CertificateWatch::Schedule() {
  timer_ = deps_.timers.After(kPeriod, *strand_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->Read();
      self->Schedule();
    }
  });
}

void CertificateWatch::ReadAgain() {
  strand_->Post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->Read();
    }
  });
}

void CertificateWatch::Read() {
  const Result<bool> loaded = certificates_.Load();
  const std::string failure = loaded ? "" : loaded.error().message();
  if (failure != std::exchange(failure_, failure) && !failure.empty()) {
    deps_.logger.Warn("certificate not read again; the former one stays in use",
                      {{"reason", failure}});
  }
  if (loaded && *loaded) {
    deps_.logger.Info("certificate read again");
    on_change_(certificates_.fingerprint());
  }
}

}  // namespace quorate::net
