// ScratchRepository: a scratch folder with repositories, and the long `git` processes that work in it. They write nowhere else.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "query/common/repo.h"
#include "service/admission/admission.h"
#include "service/read/worker.h"
#include "service/remote/remote.h"

namespace quorate::service {

// Whether a process has failed because the remote has no such repository.
bool IsRemoteMissing(const Error& error);

struct ScratchOptions {
  const Remote* remote = nullptr;  // The processes reach it as "origin".
  std::stop_token closing{};       // Of the repository whose objects they read.
  std::optional<std::chrono::seconds> time_max{};
  bool makes_objects = false;       // The processes are then ended when the disk is almost full.
  RemoteAccess::Config config{};    // For all processes.
  std::function<Status()> check{};  // Called before and while a process runs. An error ends it.
};

// Belongs to its worker. It has one permit for all its processes. Destroying it removes the folder, with the SSH key.
// After a crash the next start does that.
class ScratchRepository {
 public:
  enum class Contents : std::uint8_t { kNothing, kObjects, kObjectsAndRefs };

  struct Job {
    std::string_view repository{};  // Empty: it has none.
    std::vector<std::string> arguments{};
    RemoteAccess::Config config{};
    std::vector<std::string> environment{};                  // NAME=VALUE
    std::function<Status(const query::Sink& input)> feed{};  // As query::GitCommand::feed.
    std::vector<std::string> then{};  // The arguments of a second process, which reads the output.
  };

  // Fails like AccessOf() and Admission::Admit().
  static Result<std::unique_ptr<ScratchRepository>> Open(Worker& worker,
                                                         const ScratchOptions& options);
  ScratchRepository(Worker& worker, ScratchOptions options, RemoteAccess access,
                    Admission::Grant permit);
  ~ScratchRepository();

  ScratchRepository(const ScratchRepository&) = delete;
  ScratchRepository& operator=(const ScratchRepository&) = delete;

  Worker& worker() { return worker_; }
  const RemoteAccess& access() const { return access_; }
  const std::string& url() const { return access_.url; }
  // Processes start in the folder, so they can use `name` itself.
  std::string PathOf(std::string_view name) const;
  Status WriteFile(std::string_view name, std::string_view contents);

  // Makes a bare repository with the format and HEAD of `model`. It borrows the objects.
  Status AddRepository(std::string_view name, query::Repo& model, Contents contents);

  // Runs `git`, and passes each piece of its output to `output`, if that is set. The outcome has no secret and no path.
  //   kCancelled, kDeadlineExceeded, kUnavailable   the client has left, the time is over, the node stops
  Result<query::GitOutcome> Try(const Job& job, const query::Sink& output = {});
  // The same, with FailureOf() a process that fails.
  Status Run(const Job& job, const query::Sink& output = {});
  // kInternal, with the words of Git.
  static Error FailureOf(const Job& job, const query::GitOutcome& outcome);

 private:
  Status LendAccount();
  std::vector<std::string> EnvironmentOf(const Job& job) const;
  Status CheckMayContinue() const;
  void ExamineLenders(const Job& job, const query::GitOutcome& failure) const;

  Worker& worker_;
  const ScratchOptions options_;
  RemoteAccess access_;
  const Admission::Grant permit_;
  const std::string folder_;
  const std::chrono::nanoseconds began_;
  std::vector<std::shared_ptr<const void>> holds_;  // Keep the files of borrowed objects.
  std::set<objects::DamageWatch*> lenders_;         // Of the stores that have them.
};

}  // namespace quorate::service
