#include "git/complaints.h"

#include <charconv>
#include <cstddef>

namespace quorate::git {

bool Complains(std::string_view errors, Complaint complaint) {
  const auto has = [errors](std::string_view text) { return errors.contains(text); };
  switch (complaint) {
    case Complaint::kError:
      return has("error:");
    case Complaint::kFatal:
      return has("fatal:");
    case Complaint::kDiskIsFull:
      return has("No space left on device") || has("write error. Out of diskspace") ||
             has("Disk quota exceeded");
    case Complaint::kOutOfMemory:
      return has("fatal: Out of memory");
    case Complaint::kObjectTooLarge:
      return has("attempting to allocate") || has("exceeding the allowed");
    case Complaint::kStoredObjectDamaged:
      return has(" (stored in ") && has(") is corrupt");
    case Complaint::kPackTooLarge:  // Quorate has the first wording for its own limit.
      return has("pack is larger than") || has("pack exceeds maximum");
    case Complaint::kPackNotUnpacked:
      return has("unpack") || has("inflate");
    case Complaint::kNoSuchRemote:
      return has("fatal: repository '") && has("' not found\n");
    case Complaint::
        kNeedsCredential:  // Without a credential, Git only says that it cannot ask for one.
      return has("fatal: could not read Username") || has("fatal: Authentication failed");
    case Complaint::kRedirected:
      return has("The requested URL returned error: 30") || has("RPC failed; HTTP 30");
    case Complaint::kCertificateRefused:  // The words depend on libcurl and its TLS library.
      return has("fatal: unable to access") &&
             (has("certificate") || has("server verification failed"));
    case Complaint::kHostKeyRefused:
      return has("Host key verification failed");
    case Complaint::kOwnKeyRefused:
      return has("Permission denied (") && has("publickey");
    case Complaint::kNoAccount:
      return has("No user exists for uid");
    case Complaint::kSshMissing:
      return has("ssh: not found") || has("ssh: command not found");
    case Complaint::kLfsCommandUnknown:
      return has("git-lfs-authenticate");
    case Complaint::kMergeOverwrites:
      return has("would be overwritten by merge");
    case Complaint::kFileMeetsFolder:
      return has("appears as both a file and as a directory");
    case Complaint::kFilterRepoMissing:
      return has("'filter-repo' is not a git command");
  }
  return false;
}

std::optional<std::string_view> FindFaultOfMachine(std::string_view errors) {
  for (const std::string_view sign : {"corrupt", "unable to read", "Out of memory",
                                      "Too many open files", "not a git repository"}) {
    if (errors.contains(sign)) {
      return sign;
    }
  }
  return std::nullopt;
}

std::string_view CauseOfFailedUpload(std::string_view errors) {
  constexpr std::string_view kSeverity = "fatal: ";
  constexpr std::string_view kProgram = "git upload-pack: ";
  const std::size_t at = errors.find(kSeverity);
  if (at == std::string_view::npos) {
    return {};
  }
  errors.remove_prefix(at + kSeverity.size());
  errors = errors.substr(0, errors.find('\n'));
  if (errors == "the remote end hung up unexpectedly") {
    return "the request ends too early";
  }
  return errors.substr(errors.starts_with(kProgram) ? kProgram.size() : 0);
}

BlameComplaint ParseBlameComplaint(std::string_view errors) {
  using Kind = BlameComplaint::Kind;
  constexpr std::string_view kInvalidName = "fatal: invalid object name: ";
  constexpr std::string_view kCount = " has only ";
  if (errors.starts_with("fatal: no such path ")) {
    return {.kind = Kind::kNoSuchPath};
  }
  if (errors.starts_with(kInvalidName)) {
    return {.kind = Kind::kInvalidIgnoredRevision, .revision = errors.substr(kInvalidName.size())};
  }
  const std::size_t at = errors.rfind(kCount);
  if (!errors.starts_with("fatal: file ") || at == std::string_view::npos) {
    return {};
  }
  BlameComplaint complaint{.kind = Kind::kBeyondFile};
  std::from_chars(errors.data() + at + kCount.size(), errors.data() + errors.size(),
                  complaint.lines);
  return complaint;
}

}  // namespace quorate::git
