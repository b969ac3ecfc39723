// This file defines the request and the report of ObjectStore::Fsck().
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::objects {

struct FsckRequest {
  // A view (git/view.h) with the references to check. The caller keeps it until Fsck() returns.
  std::string view;
  // A stop request ends the work early, and Fsck() then fails with kCancelled.
  std::stop_token cancelled{};
  // Fsck() calls this with one line for each step, without a newline. A line that ends with CR reports progress within
  // a step.
  std::function<void(std::string_view line)> on_step{};
};

struct Damage {
  enum class Kind : std::uint8_t {
    kReference,  // A reference points at a missing object, or at one of the wrong type.
    kObject,     // An object that a reference needs is missing or damaged.
    kPack,       // A file in objects/pack is missing or damaged.
    kLfsFile,    // An LFS file is missing or damaged. `name` is its id.
    // An LFS file was damaged and is intact again, so FsckReport::found does not count it.
    kRepairedLfsFile,
  };
  Kind kind;
  std::string name;    // The full name of the reference, the id of the object, or the file's name.
  std::string reason;  // The reason is a short phrase such as "missing blob".
};

struct FsckReport {
  static constexpr std::size_t kDamagesMax = 100;

  std::uint64_t packs = 0;      // The number of packs that were checked.
  std::uint64_t objects = 0;    // The number of objects in those packs.
  std::uint64_t found = 0;      // The total number of findings.
  std::vector<Damage> damages;  // The first kDamagesMax findings.
  // The reason why some objects that the references need were not checked. It is empty if the check was complete.
  std::string incomplete;
};

}  // namespace quorate::objects
