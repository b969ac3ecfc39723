// Certificates holds the contents of some PEM files as a context for TLS connections, and decides whether changed files
// replace them (docs/decisions/0077-a-renewal-is-tried-first.md).
#pragma once

#include <functional>
#include <string>

#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "peer/tls_context.h"
#include "peer/tls_options.h"

namespace quorate::peer {

// Safe from any thread.
class Certificates {
 public:
  // `file_system` outlives it. Load() comes first.
  Certificates(CertificateFiles files, env::FileSystem& file_system)
      : files_(std::move(files)), file_system_(file_system) {}

  // Returns an error if another node would refuse connections with `candidate`. Blocks.
  using Probe = std::function<Status(const TlsContext& candidate)>;

  // Reads the files. Returns whether they changed. After an error, which names the file or the node, the former
  // certificate stays in use. If `trial` refuses the files, the parts of them that it accepts come into use, and a later
  // call continues. Blocks; one call at a time.
  Result<bool> Load(const Probe& probe = {});

  // Whether a node with the same authorities would accept the certificate in use. REQUIRES: there is a `ca` file.
  Status CheckInUse() const;

  TlsContext context() const;
  // The SHA-256 of the certificate, in hexadecimal.
  std::string fingerprint() const;

 private:
  struct Texts {
    std::string ca;
    std::string cert;
    std::string key;

    bool operator==(const Texts&) const = default;
  };

  Result<bool> Renew(const Probe& probe);
  Result<Texts> Read() const;
  void Approach(const Texts& wanted, const Probe& probe);
  void Use(const Texts& texts, const TlsContext& context);

  const CertificateFiles files_;
  env::FileSystem& file_system_;
  Texts in_use_;
  std::string refusal_;  // As last reported.
  mutable Mutex mutex_;  // Guards context_.
  TlsContext context_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::peer
