// What a caller asks of ObjectStore::Fsck(), and what it reports.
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
  // Ends the work early: Fsck() fails with kCancelled.
  std::stop_token cancelled{};
  // Gets a line for each step, without its end. A line that ends with CR is progress within a step.
  std::function<void(std::string_view line)> on_step{};
};

struct Damage {
  enum class Kind : std::uint8_t {
    kReference,        // Points at nothing, or at the wrong kind of object.
    kObject,           // A reference needs it, and it is missing or damaged.
    kPack,             // A file in objects/pack.
    kLfsFile,          // Named by its id.
    kRepairedLfsFile,  // It was damaged and is intact again, so FsckReport::found does not count it.
  };
  Kind kind;
  std::string name;    // The full name of the reference, the id of the object, or the file's name.
  std::string reason;  // "missing blob"
};

struct FsckReport {
  static constexpr std::size_t kDamagesMax = 100;

  std::uint64_t packs = 0;      // Packs that were checked.
  std::uint64_t objects = 0;    // Objects in them.
  std::uint64_t found = 0;      // All damages.
  std::vector<Damage> damages;  // The first kDamagesMax of them.
  // Why not everything that the references need was checked. Empty if it was.
  std::string incomplete;
};

}  // namespace quorate::objects
