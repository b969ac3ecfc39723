// Certificates holds what some PEM files say, as a context for TLS connections.
#pragma once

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

  // Reads the files. Returns whether they changed. After an error, which names the file, the former
  // certificates stay in use. Blocks; one call at a time.
  Result<bool> Load();

  TlsContext context() const;
  // The SHA-256 of the certificate, in hexadecimal.
  std::string fingerprint() const;

 private:
  const CertificateFiles files_;
  env::FileSystem& file_system_;
  std::string loaded_;   // Contents of all files.
  mutable Mutex mutex_;  // Guards context_.
  TlsContext context_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::peer
