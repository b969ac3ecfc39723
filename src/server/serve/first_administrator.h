// FirstAdministrator creates the user of `auth.admin_user` with the token in `auth.admin_token_file`, if the cluster has no
// users. Every node tries until one has succeeded, so the node that founds the cluster may fail at any moment. The file is
// not read after that.
//
// Safe from any thread.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/common/periodic_tasks.h"
#include "cluster/metadata.h"
#include "env/file_system.h"
#include "server/config/config.h"

namespace quorate::server {

// An error names the key and the file.
Result<std::string> ReadAdminToken(const Config& config, env::FileSystem& files);

// As the cluster stores it. Empty without `auth.admin_token_file`.
std::string NameGeneratedAdministrator(const Config& config);

class FirstAdministrator {
 public:
  // All outlive it.
  FirstAdministrator(const Config& config, const cluster::Metadata& metadata,
                     env::FileSystem& files, const cluster::PeriodicTasks::Deps& tasks)
      : config_(config), metadata_(metadata), files_(files), logger_(tasks.logger), tasks_(tasks) {}

  // A node that decides alone has the user when this returns. Blocks.
  void Start();
  // Blocks.
  void Stop() { tasks_.Stop(); }

  // kUnavailable: there is no user yet, so the server refuses all clients.
  Status Check() const;

 private:
  Status Poll();
  Status Create();

  const Config& config_;
  const cluster::Metadata& metadata_;
  env::FileSystem& files_;
  env::Logger& logger_;
  cluster::PeriodicTasks tasks_;
  std::string failure_;  // The last one, which is logged once. Used by one task at a time.
};

}  // namespace quorate::server
