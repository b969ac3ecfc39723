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

constexpr std::chrono::hours kYear = std::chrono::days(365);
constexpr auto kAuthorityLifetime = 20 * kYear;
constexpr auto kNodeLifetime =
    10 * kYear;  // An expired certificate stops a node's part in the cluster.
// Apple's systems refuse more than 825 days, also from a private authority: https://support.apple.com/103769
constexpr std::chrono::days kHttpsLifetime{820};

struct NewFile {
  std::string path;
  std::string contents;
  std::string model{};  // For a renewal: has the owner and the mode if `path` does not exist.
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
  return Ok();
}

// A node that reads `model` as another user must be able to read `path`, too.
Status CopyOwnerAndMode(const std::string& model, const std::string& path) {
  struct stat wanted {};
  if (::stat(model.c_str(), &wanted) != 0 ||
      ::chown(path.c_str(), wanted.st_uid, wanted.st_gid) != 0 ||
      ::chmod(path.c_str(), wanted.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO)) != 0) {
    Error error(Code::kInternal, fmt::format("keep the owner and mode of {}: {}", model,
                                             std::generic_category().message(errno)));
    ::unlink(path.c_str());
    return error;
  }
  return Ok();
}

// A node may read the file at any moment.
Status Replace(env::FileSystem& disk, const NewFile& file) {
  const NewFile next{.path = file.path + ".new", .contents = file.contents};
  QUORATE_TRY(disk.RemoveAll(next.path));
  QUORATE_TRY(WriteNew(next));
  QUORATE_TRY(CopyOwnerAndMode(disk.Exists(file.path) ? file.path : file.model, next.path));
  QUORATE_TRY(disk.Sync(next.path));
  return disk.Rename(next.path, file.path);
}

Result<std::string> ReadPem(env::FileSystem& disk, const std::string& path) {
  if (!disk.Exists(path)) {
    return Error(Code::kNotFound, path + " does not exist; nothing was written");
  }
  return KeyFileText(QUORATE_TRY(disk.ReadFile(path)));
}

Result<peer::KeyPair> ReadAuthority(env::FileSystem& disk, const std::string& directory) {
  peer::KeyPair authority;
  authority.certificate = QUORATE_TRY(ReadPem(disk, directory + "/ca.crt"));
  authority.key = QUORATE_TRY(ReadPem(disk, directory + "/ca.key"));
  return authority;
}

// Reads the authority, or makes one and adds its files to `files`.
Result<peer::KeyPair> Authority(env::FileSystem& disk, const std::string& directory,
                                std::vector<NewFile>& files) {
  const std::string certificate = directory + "/ca.crt";
  const std::string key = directory + "/ca.key";
  if (disk.Exists(certificate) || disk.Exists(key)) {
    return ReadAuthority(disk, directory);
  }
  peer::KeyPair made = QUORATE_TRY(peer::MakeAuthority("Quorate cluster", kAuthorityLifetime));
  files.push_back({certificate, made.certificate});
  files.push_back({key, made.key});
  return made;
}

// `stem` is DIR/NODE.
Result<NewFile> HttpsFile(const peer::KeyPair& authority, const std::string& stem,
                          const std::string& certificate) {
  std::string made = QUORATE_TRY(
      peer::SignAgain(authority, certificate, peer::CertificateUse::kServer, kHttpsLifetime));
  return NewFile{.path = stem + ".https.pem", .contents = std::move(made), .model = stem + ".crt"};
}

Status CreateCertificates(env::FileSystem& disk, const CertificatesArguments& arguments) {
  const std::string& directory = arguments.directory;
  if (::mkdir(directory.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return Error(Code::kInternal,
                 fmt::format("make {}: {}", directory, std::generic_category().message(errno)));
  }
  std::vector<NewFile> files;
  const peer::KeyPair authority = QUORATE_TRY(Authority(disk, directory, files));
  for (const std::string& node : arguments.nodes) {
    const std::string stem = fmt::format("{}/{}", directory, node);
    const peer::KeyPair made =
        QUORATE_TRY(peer::MakeNodeCertificate(authority, node, kNodeLifetime, arguments.aliases));
    files.push_back({stem + ".crt", made.certificate});
    files.push_back(QUORATE_TRY(HttpsFile(authority, stem, made.certificate)));
    files.push_back({stem + ".key", made.key});
  }
  for (const NewFile& file : files) {
    if (disk.Exists(file.path)) {
      return Error(Code::kAlreadyExists,
                   file.path + " exists; nothing was written. To renew certificates, add --renew");
    }
  }
  for (const NewFile& file : files) {
    QUORATE_TRY(WriteNew(file));
    fmt::print("{}\n", file.path);
  }
  return Ok();
}

Status RenewCertificates(env::FileSystem& disk, const CertificatesArguments& arguments) {
  const peer::KeyPair authority = QUORATE_TRY(ReadAuthority(disk, arguments.directory));
  std::vector<NewFile> files;
  for (const std::string& node : arguments.nodes) {
    const std::string stem = fmt::format("{}/{}", arguments.directory, node);
    const std::string former = QUORATE_TRY(ReadPem(disk, stem + ".crt"));
    const Result<std::string> renewed =
        peer::SignAgain(authority, former, peer::CertificateUse::kClientAndServer, kNodeLifetime);
    if (!renewed) {
      return Error(renewed.error().code(),
                   fmt::format("renew {}.crt: {}", stem, renewed.error().message()));
    }
    files.push_back({stem + ".crt", *renewed});
    files.push_back(QUORATE_TRY(HttpsFile(authority, stem, former)));
  }
  for (const NewFile& file : files) {
    QUORATE_TRY(Replace(disk, file));
    fmt::print("{}\n", file.path);
  }
  return Ok();
}

}  // namespace

Status ClusterCertificates(const CertificatesArguments& arguments) {
  env::PosixFileSystem disk;
  return arguments.renew ? RenewCertificates(disk, arguments) : CreateCertificates(disk, arguments);
}

}  // namespace quorate::server
