// CertificateWatch keeps the server's certificate as it is on disk: tools such as certbot replace the files
// while the server runs.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/strand.h"
#include "peer/certificates.h"

namespace quorate::net {

// Safe from any thread.
class CertificateWatch : public std::enable_shared_from_this<CertificateWatch> {
 public:
  // All outlive the pool's tasks.
  struct Deps {
    env::FileSystem& files;
    env::StrandPool& pool;  // May block.
    env::Timers& timers;
    env::Logger& logger;
  };
  // Receives the fingerprint of each certificate that comes into use.
  using OnChange = std::function<void(std::string fingerprint)>;

  // Reads the files. An error names the file. Blocks.
  static Result<std::shared_ptr<CertificateWatch>> Start(peer::CertificateFiles files,
                                                         const Deps& deps, OnChange on_change);

  CertificateWatch(peer::CertificateFiles files, const Deps& deps, OnChange on_change)
      : deps_(deps),
        on_change_(std::move(on_change)),
        certificates_(std::move(files), deps.files),
        strand_(deps.pool.NewStrand()) {}

  peer::TlsContext context() const { return certificates_.context(); }

  // Reads the files now, not within some seconds.
  void ReadAgain();

 private:
  void Read();
  void Schedule();

  const Deps deps_;
  const OnChange on_change_;
  peer::Certificates certificates_;
  const std::unique_ptr<env::Strand> strand_;
  std::string failure_;                // The last one, which is logged once. Used on strand_.
  std::unique_ptr<env::Timer> timer_;  // Used on strand_.
};

}  // namespace quorate::net
