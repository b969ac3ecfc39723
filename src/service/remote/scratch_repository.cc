#include "service/remote/scratch_repository.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "env/posix/accounts.h"
#include "git/command.h"
#include "git/complaints.h"
#include "git/memory_settings.h"
#include "git/view.h"
#include "http_client/authorities.h"
#include "objects/damage_watch.h"
#include "service/read/query_child.h"

namespace quorate::service {
namespace {

struct RemoteMissingMark final : ErrorDetail {};

std::string NewScratchFolder(const Services& services) {
  static std::atomic<std::uint64_t> folders{0};
  return fmt::format("{}/workshop-{}", services.options.views_directory, ++folders);
}

// The checks of objects are those of Gitaly, which accepts three flaws of old histories.
RemoteAccess::Config ScratchConfig(const Services& services) {
  RemoteAccess::Config config = {{"core.alternateRefsCommand", "true"},
                                 {"core.fsync", "none"},
                                 {"core.hooksPath", "/dev/null"},
                                 {"fetch.fsck.badTimezone", "ignore"},
                                 {"fetch.fsck.missingSpaceBeforeDate", "ignore"},
                                 {"fetch.fsck.zeroPaddedFilemode", "ignore"},
                                 {"fetch.fsckObjects", "true"},
                                 {"fetch.unpackLimit", "1"},
                                 {"init.defaultBranch", "main"},
                                 {"pack.threads", std::to_string(services.options.pack_threads)}};
  const git::MemorySettings memory = git::PackingSettings();
  config.insert(config.end(), memory.begin(), memory.end());
  const http_client::Authorities trusted = http_client::Authorities::OfProcess();
  if (!trusted.file.empty()) {
    config.emplace_back("http.sslCAInfo", trusted.file);
  }
  if (!trusted.directory.empty()) {
    config.emplace_back("http.sslCAPath", trusted.directory);
  }
  return config;
}

}  // namespace

bool IsRemoteMissing(const Error& error) {
  return dynamic_cast<const RemoteMissingMark*>(error.detail()) != nullptr;
}

ScratchRepository::ScratchRepository(Worker& worker, ScratchOptions options, RemoteAccess access,
                                     Admission::Grant permit)
    : worker_(worker),
      options_(std::move(options)),
      access_(std::move(access)),
      permit_(std::move(permit)),
      folder_(NewScratchFolder(worker.services())),
      began_(worker.services().deps.clock.Monotonic()) {
}

ScratchRepository::~ScratchRepository() {
  static_cast<void>(worker_.services().deps.files.RemoveAll(folder_));
}

Result<std::unique_ptr<ScratchRepository>> ScratchRepository::Open(Worker& worker,
                                                                   const ScratchOptions& options) {
  const Services& services = worker.services();
  const Remote* const remote = options.remote;
  RemoteAccess access = remote != nullptr ? QUORATE_TRY(AccessOf(*remote)) : RemoteAccess();
  Admission::Grant permit = QUORATE_TRY(worker.Admit(WorkClass::kRemote));
  auto scratch =
      std::make_unique<ScratchRepository>(worker, options, std::move(access), std::move(permit));
  QUORATE_TRY(services.deps.files.CreateDirectories(scratch->folder_));
  if (remote != nullptr && !remote->ssh_key.empty()) {
    // Close the folder before it has the key. SSH looks at the mode of the file, and needs the last line's end.
    namespace fs = std::filesystem;
    std::error_code failed;
    fs::permissions(scratch->folder_, fs::perms::owner_all, failed);
    QUORATE_TRY(failed ? Error(Code::kInternal, "cannot protect the SSH key: " + failed.message())
                       : scratch->WriteFile(kSshKeyFile, remote->ssh_key + "\n"));
    fs::permissions(scratch->PathOf(kSshKeyFile), fs::perms::owner_read, failed);
  }
  if (remote != nullptr && !remote->known_hosts.empty()) {
    QUORATE_TRY(scratch->WriteFile(kKnownHostsFile, remote->known_hosts));
  }
  if (scratch->access_.scheme == "ssh" && !env::FindAccount(::getuid())) {
    QUORATE_TRY(scratch->LendAccount());
  }
  return scratch;
}

// `ssh` does not start under a user id without an account, as containers often have. nss_wrapper answers from these files.
Status ScratchRepository::LendAccount() {
  QUORATE_TRY(WriteFile(
      "passwd", fmt::format("quorate:x:{}:{}::/nonexistent:/bin/sh\n", ::getuid(), ::getgid())));
  QUORATE_TRY(WriteFile("group", fmt::format("quorate:x:{}:\n", ::getgid())));
  access_.environment.insert(access_.environment.end(), {"LD_PRELOAD=libnss_wrapper.so",
                                                         "NSS_WRAPPER_PASSWD=" + PathOf("passwd"),
                                                         "NSS_WRAPPER_GROUP=" + PathOf("group")});
  return Ok();
}

std::string ScratchRepository::PathOf(std::string_view name) const {
  return fmt::format("{}/{}", folder_, name);
}

Status ScratchRepository::WriteFile(std::string_view name, std::string_view contents) {
  return worker_.services().deps.files.WriteFile(PathOf(name), contents);
}

Status ScratchRepository::AddRepository(std::string_view name, query::Repo& model,
                                        Contents contents) {
  git::ViewOptions options{.path = PathOf(name),
                           .format = model.format(),
                           .head_symref_target = QUORATE_TRY(model.host().HeadTarget())};
  if (options.head_symref_target.empty()) {
    options.head_symref_target = "refs/unborn";
  }
  if (contents != Contents::kNothing) {
    auto place = QUORATE_TRY(model.objects().FindPlace());
    options.objects_directories = std::move(place.alternates);
    options.objects_directories.push_back(std::move(place.objects));
    holds_.push_back(std::move(place.hold));
    if (objects::DamageWatch* const lender = model.objects().damage()) {
      lenders_.insert(lender);
    }
  }
  env::FileSystem& files = worker_.services().deps.files;
  const auto writer = QUORATE_TRY(git::ViewWriter::Create(files, std::move(options)));
  if (contents == Contents::kObjectsAndRefs) {
    QUORATE_TRY(model.host().ForEachRef("refs/", "", [&](const query::Ref& ref) -> Status {
      QUORATE_TRY(model.Step());
      return writer->Add({.name = ref.name, .id = ref.id, .peeled = ref.peeled});
    }));
  }
  QUORATE_TRY(writer->Finish());
  return files.CreateDirectories(PathOf(name) + "/objects/pack");
}

std::vector<std::string> ScratchRepository::EnvironmentOf(const Job& job) const {
  const Services& services = worker_.services();
  std::vector<std::string> environment = access_.environment;
  environment.insert(
      environment.end(),
      {"TMPDIR=" + folder_, "GIT_CEILING_DIRECTORIES=" + services.options.views_directory,
       "GIT_ALLOW_PROTOCOL=http:https:git:ssh"});
  environment.insert(environment.end(), job.environment.begin(), job.environment.end());
  if (!job.repository.empty()) {
    environment.push_back("GIT_DIR=" + PathOf(job.repository));
  }
  RemoteAccess::Config config = ScratchConfig(services);
  config.insert(config.end(), access_.config.begin(), access_.config.end());
  config.insert(config.end(), options_.config.begin(), options_.config.end());
  config.insert(config.end(), job.config.begin(), job.config.end());
  if (!access_.url.empty()) {
    config.emplace_back("remote.origin.url", access_.url);
  }
  const std::vector<std::string> configured = git::ConfigVariables(config);
  environment.insert(environment.end(), configured.begin(), configured.end());
  return environment;
}

Status ScratchRepository::CheckMayContinue() const {
  const Services& services = worker_.services();
  if (services.stopping || options_.closing.stop_requested()) {
    return Error(Code::kUnavailable, "the node is stopping, or the repository is being closed");
  }
  if (options_.time_max && services.deps.clock.Monotonic() - began_ > *options_.time_max) {
    return Error(Code::kDeadlineExceeded, "the remote has not finished in time");
  }
  QUORATE_TRY(options_.check ? options_.check() : Ok());
  return options_.makes_objects ? services.deps.node.repositories().CheckWritable() : Ok();
}

Result<query::GitOutcome> ScratchRepository::Try(const Job& job, const query::Sink& output) {
  QUORATE_TRY(CheckMayContinue());
  std::vector<env::ChildOptions> commands;
  for (const std::vector<std::string>* arguments : {&job.arguments, &job.then}) {
    if (!arguments->empty()) {
      auto& argv =
          commands.emplace_back(git::MakeCommand({"-C", folder_}, EnvironmentOf(job))).argv;
      argv.insert(argv.end(), arguments->begin(), arguments->end());
    }
  }
  const query::Sink ignore = [](std::string_view /*bytes*/) { return Ok(); };
  query::GitOutcome outcome = QUORATE_TRY(RunProcesses(
      worker_, std::move(commands),
      {.feed = job.feed, .check = [this] { return CheckMayContinue(); }, .limits = permit_.limits},
      output ? output : ignore));
  if (outcome.status != 0) {
    ExamineLenders(job, outcome);
  }
  for (const std::string& secret : access_.secrets) {
    absl::StrReplaceAll({{secret, "[hidden]"}}, &outcome.errors);
  }
  absl::StrReplaceAll({{folder_, "."}}, &outcome.errors);
  std::erase(outcome.errors, '\r');  // SSH ends its lines with CR LF.
  return outcome;
}

// `git push` copies a damaged object without noticing, and the other server then fails to unpack it.
void ScratchRepository::ExamineLenders(const Job& job, const query::GitOutcome& failure) const {
  const bool was_refused = std::ranges::count(job.arguments, "push") > 0 &&
                           git::Complains(failure.errors, git::Complaint::kPackNotUnpacked);
  for (objects::DamageWatch* const lender : lenders_) {
    lender->Examine(failure.errors);
    if (was_refused) {
      lender->ExaminePacks();
    }
  }
}

Status ScratchRepository::Run(const Job& job, const query::Sink& output) {
  const query::GitOutcome outcome = QUORATE_TRY(Try(job, output));
  return outcome.status == 0 ? Ok() : FailureOf(job, outcome);
}

Error ScratchRepository::FailureOf(const Job& job, const query::GitOutcome& outcome) {
  std::string said;
  const bool is_missing = git::Complains(outcome.errors, git::Complaint::kNoSuchRemote);
  for (std::string_view rest = outcome.errors; !rest.empty();) {
    const std::string_view line = TakeLine(rest);
    said.append(line.empty() ? "" : " ").append(line);
  }
  Error error(Code::kInternal, fmt::format("git {} ended with status {}:{}", job.arguments.front(),
                                           outcome.status, said));
  return is_missing ? std::move(error).WithDetail(std::make_shared<RemoteMissingMark>())
                    : std::move(error);
}

}  // namespace quorate::service
