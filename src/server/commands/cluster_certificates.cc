#include "server/commands/cluster_certificates.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "base/secret_text.h"
#include "env/posix/file_descriptor.h"
#include "env/posix/file_system.h"
#include "peer/make_certificates.h"

namespace quorate::server {
namespace {

constexpr std::chrono::hours kYear{24 * 365};
constexpr auto kAuthorityLifetime = 20 * kYear;
constexpr auto kNodeLifetime =
    10 * kYear;  // An expired certificate stops a node's part in the cluster.

struct NewFile {
  std::string path;
  std::string contents;
};

Status WriteNew(const NewFile& file) {
  const auto failed = [&] {
    return Error(errno == EEXIST ? Code::kAlreadyExists : Code::kInternal,
                 fmt::format("write {}: {}", file.path, std::generic_category().message(errno)));
  };
  env::FileDescriptor out(
      ::open(file.path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!out.is_open()) {
    return failed();
  }
  const ssize_t written = ::write(out.fd(), file.contents.data(), file.contents.size());
  if (written != static_cast<ssize_t>(file.contents.size()) || out.Close() != 0) {
    Error error = failed();
    ::unlink(file.path.c_str());  // Half a certificate helps nobody.
    return error;
  }
  fmt::print("{}\n", file.path);
  return Ok();
}

// Reads the authority, or makes one and adds its files to `files`.
Result<peer::KeyPair> Authority(const std::string& directory, std::vector<NewFile>& files) {
  const std::string certificate = directory + "/ca.crt";
  const std::string key = directory + "/ca.key";
  env::PosixFileSystem disk;
  if (disk.Exists(certificate) || disk.Exists(key)) {
    return peer::KeyPair{.certificate = KeyFileText(QUORATE_TRY(disk.ReadFile(certificate))),
                         .key = KeyFileText(QUORATE_TRY(disk.ReadFile(key)))};
  }
  peer::KeyPair made = QUORATE_TRY(peer::MakeAuthority("Quorate cluster", kAuthorityLifetime));
  files.push_back({certificate, made.certificate});
  files.push_back({key, made.key});
  return made;
}

}  // namespace

Status ClusterCertificates(const CertificatesArguments& arguments) {
  const std::string& directory = arguments.directory;
  if (::mkdir(directory.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return Error(Code::kInternal,
                 fmt::format("make {}: {}", directory, std::generic_category().message(errno)));
  }
  std::vector<NewFile> files;
  const peer::KeyPair authority = QUORATE_TRY(Authority(directory, files));
  for (const std::string& node : arguments.nodes) {
    peer::KeyPair made =
        QUORATE_TRY(peer::MakeNodeCertificate(authority, node, kNodeLifetime, arguments.aliases));
    files.push_back({fmt::format("{}/{}.crt", directory, node), std::move(made.certificate)});
    files.push_back({fmt::format("{}/{}.key", directory, node), std::move(made.key)});
  }
  env::PosixFileSystem disk;
  for (const NewFile& file : files) {
    if (disk.Exists(file.path)) {
      return Error(Code::kAlreadyExists, file.path + " exists; nothing was written");
    }
  }
  for (const NewFile& file : files) {
    QUORATE_TRY(WriteNew(file));
  }
  return Ok();
}

}  // namespace quorate::server
