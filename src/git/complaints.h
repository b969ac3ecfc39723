// What Git's messages mean. Git exits with the same status for most failures, so only its text tells them apart. This is
// the only place that knows the texts on which a caller acts. They are English, because MakeCommand() passes no locale.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::git {

enum class Complaint : std::uint8_t {
  kError,  // Any line of this severity. Git may have continued after it.
  kFatal,
  kDiskIsFull,
  kOutOfMemory,
  kObjectTooLarge,  // For GIT_ALLOC_LIMIT.
  kStoredObjectDamaged,
  kPackTooLarge,     // The server of a push has refused its size.
  kPackNotUnpacked,  // The server of a push could not read it.
  kNoSuchRemote,     // The server has answered 404.
  kNeedsCredential,  // The server has answered 401.
  kRedirected,
  kCertificateRefused,  // Git has not accepted that of the server.
  kHostKeyRefused,      // By `ssh`, like the next three.
  kOwnKeyRefused,
  kNoAccount,
  kSshMissing,
  kLfsCommandUnknown,  // To the server that `ssh` has reached.
  kMergeOverwrites,    // A patch cannot be merged without a work tree.
  kFileMeetsFolder,    // A patch puts a file in the place of a folder, or below a file.
  kFilterRepoMissing,  // git-filter-repo is not installed.
};

// `errors` is the standard error of Git, or the report of a push.
bool Complains(std::string_view errors, Complaint complaint);

// The words that show damage or a lack of resources, and not a mistake in the request.
std::optional<std::string_view> FindFaultOfMachine(std::string_view errors);

// Why `git upload-pack` has failed, in words for its client. Empty if there is no clear reason.
std::string_view CauseOfFailedUpload(std::string_view errors);

// Why `git blame` has refused its arguments.
struct BlameComplaint {
  enum class Kind : std::uint8_t { kOther, kNoSuchPath, kInvalidIgnoredRevision, kBeyondFile };
  Kind kind = Kind::kOther;
  std::string_view revision{};  // With kInvalidIgnoredRevision.
  std::uint64_t lines = 0;      // Of the file, with kBeyondFile.
};
BlameComplaint ParseBlameComplaint(std::string_view errors);

}  // namespace quorate::git
